-- Loads duplicates into a table with the columns ${shape}. engine_batches.bats also runs the first three statements.
--case LOAD DATA skips and replaces rows: ${shape}
--large
--messages
SELECT seq % 2900, if(seq % 500, seq % 2900, seq + 7), seq % 3 FROM seq_1_to_3000 INTO OUTFILE '${dir}/rows';
--for way in IGNORE | REPLACE
CREATE OR REPLACE TABLE loaded (${shape}); INSERT INTO loaded SELECT seq, seq, 1 FROM seq_1_to_2000;
LOAD DATA INFILE '${dir}/rows' ${way} INTO TABLE loaded;
SELECT row_count(), count(*), sum(id * code + note) FROM loaded;

CREATE OR REPLACE TABLE loaded (${shape}); INSERT INTO loaded SELECT seq, seq, 1 FROM seq_1_to_2000;
CREATE TABLE kid (id INT REFERENCES loaded (id) ON DELETE CASCADE); INSERT INTO kid VALUES (5), (1507);
LOAD DATA INFILE '${dir}/rows' ${way} INTO TABLE loaded;
SELECT row_count(), count(*), sum(id * code + note) FROM loaded;
SELECT * FROM kid ORDER BY id;

CREATE OR REPLACE TABLE kid (id INT REFERENCES loaded (id)); INSERT INTO kid VALUES (1200);
--error 0 1451
LOAD DATA INFILE '${dir}/rows' ${way} INTO TABLE loaded;
SELECT row_count(), count(*), sum(id * code + note) FROM loaded;
DROP TABLE kid;
--end
