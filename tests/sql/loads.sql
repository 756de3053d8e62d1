--for shape in id INT PRIMARY KEY, code CHAR(9) UNIQUE, note INT
--include include/load.sql
--end

--case a load meets the keys of its own earlier batches
--large
CREATE TABLE again (id INT PRIMARY KEY, n INT);
SELECT seq % 4500, seq INTO OUTFILE '${dir}/again' FROM seq_1_to_4520;
--for how in IGNORE | REPLACE | /* fail */
--error 0 1062
LOAD DATA INFILE '${dir}/again' ${how} INTO TABLE again;
SELECT count(*), sum(n) FROM again;
DELETE FROM again;
--end
