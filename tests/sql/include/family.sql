-- Changes parents. Their children take ${action}, or ${key_action} if the reference is a part of their primary key.
--large
CREATE TABLE p (id INT AUTO_INCREMENT PRIMARY KEY, code INT UNIQUE);
CREATE TABLE c (p INT, line INT, UNIQUE (p, line), FOREIGN KEY (p) REFERENCES p (id) ON DELETE ${action} ON UPDATE ${action});
CREATE TABLE g (p INT, line INT, n INT, FOREIGN KEY (p, line) REFERENCES c (p, line) ON DELETE ${action} ON UPDATE ${action});
CREATE TABLE pair (a INT, b INT, PRIMARY KEY (a, b),
  FOREIGN KEY (a) REFERENCES p (code) ON DELETE ${key_action} ON UPDATE ${key_action},
  FOREIGN KEY (b) REFERENCES p (code) ON DELETE ${key_action} ON UPDATE ${key_action});
INSERT INTO p SELECT seq, seq FROM seq_1_to_400;
INSERT INTO c SELECT id, seq FROM p, seq_1_to_2 WHERE id > 20;
INSERT INTO g SELECT *, p FROM c;
INSERT INTO pair SELECT p, p - line * 2 FROM c;
-- engine_batches.bats counts the round trips of the first four writes.
--for write in UPDATE p SET code = -code ORDER BY id
  | UPDATE p SET id = id + 1000 ORDER BY id
  | REPLACE INTO p SELECT seq, seq + 300 FROM seq_1_to_300
  | INSERT INTO p SELECT seq, 0 FROM seq_1_to_400 ON DUPLICATE KEY UPDATE code = code + 500
  | UPDATE p SET id = id + 1 ORDER BY id
  | UPDATE p SET id = id + 1 ORDER BY id DESC
  | UPDATE p SET code = code + 1 ORDER BY id
  | UPDATE p SET code = code + 1 ORDER BY id DESC
  | REPLACE INTO p VALUES (1, 1), (30, 31), (31, 30), (30, 30), (5000, 5000)
  | UPDATE p SET id = least(id, 9) * 1000 ORDER BY id
BEGIN;
--error 0 1062 1451
${write};
SELECT row_count(), sum(id * code) FROM p;
SELECT sum(p), count(*) FROM c;
SELECT sum(p * n), count(*) FROM g;
SELECT sum(a * b + a) FROM pair;
INSERT INTO p VALUES () RETURNING id;
ROLLBACK;
--end
