# A batch is refused after MariaDB has passed its last row. No row may stay, although the binary log clears errors.
--messages
--for begin in DO 0 | BEGIN
--case a refused last batch undoes its statement, after ${begin}
CREATE TABLE p (id INT PRIMARY KEY, code INT UNIQUE, small TINYINT); CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id));
INSERT INTO p SELECT seq, seq * 10, 0 FROM seq_1_to_6; INSERT INTO c VALUES (4);
SELECT 9 - seq, seq, 0 FROM seq_1_to_4 INTO OUTFILE '${dir}/rows';
${begin}; UPDATE p SET small = 1 WHERE id = 1;
--error 1062
UPDATE p SET code = 56 + id WHERE id < 6; UPDATE p JOIN seq_1_to_5 ON id = seq SET code = 56 + id;
--error 1062
INSERT INTO p VALUES (7, 7, 0), (3, 3, 0), (8, 8, 0); INSERT INTO p SELECT 9 - seq, seq, 0 FROM seq_1_to_4;
--error 1062
LOAD DATA INFILE '${dir}/rows' INTO TABLE p;
--error 1451
DELETE FROM p WHERE id < 6; DELETE p FROM p JOIN seq_1_to_5 ON id = seq;
SELECT row_count();
BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1451 SET @caught = 1; DELETE FROM p WHERE id < 6; END;
SELECT @caught;
-- The earlier row's error counts, although MariaDB meets that of a later row first.
--error 1062
INSERT INTO p VALUES (7, 7, 0), (3, 3, 0), (8, 8, 999); UPDATE p SET code = 58 + id, small = id * 40 WHERE id < 6;
--error 1264
INSERT INTO p VALUES (7, 7, 0), (8, 8, 999), (3, 3, 0);
SELECT * FROM p ORDER BY id; COMMIT;
--end
