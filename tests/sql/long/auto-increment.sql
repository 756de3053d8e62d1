--case a load in parts gives InnoDB's numbers
SELECT CASE WHEN seq <= 55000 THEN seq WHEN seq <= 60000 THEN 0 ELSE seq + 39999 END FROM seq_1_to_63001
  INTO OUTFILE '${dir}/rows';
CREATE OR REPLACE TABLE t (id INT AUTO_INCREMENT KEY);
LOAD DATA INFILE '${dir}/rows' INTO TABLE t;
SELECT count(*), sum(id), LAST_INSERT_ID() FROM t;
SHOW CREATE TABLE t;
