CREATE TABLE users (id INT PRIMARY KEY, email VARCHAR(30) UNIQUE, n INT, note TEXT);
CREATE TABLE orders (id INT PRIMARY KEY, user INT, state INT, total DECIMAL(9,2), made DATE, KEY (state),
                     FOREIGN KEY (user) REFERENCES users (id));
CREATE TABLE items (ord INT, line INT, PRIMARY KEY (ord, line), FOREIGN KEY (ord) REFERENCES orders (id) ON DELETE CASCADE);
INSERT INTO users SELECT seq, concat('u', seq), 0, seq * 7 FROM seq_1_to_2000;
INSERT INTO orders SELECT seq, 1 + seq % 1900, seq % 20 = 0, seq * 37 % 1009, '2020-01-01' + INTERVAL seq HOUR FROM seq_1_to_8000;
INSERT INTO items SELECT id, seq FROM orders, seq_1_to_2 WHERE id <= 1000; ANALYZE TABLE users, orders, items;
