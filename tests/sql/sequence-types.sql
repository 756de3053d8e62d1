# MariaDB 11.8 has typed sequences. For 10.11, the comments leave plain ones.
--for options in /*M!110500 AS INT */ INCREMENT -1 | /*M!110500 AS TINYINT */ MINVALUE -5 MAXVALUE -4 CYCLE | /*M!110500 AS SMALLINT */ MINVALUE 0 MAXVALUE 100 INCREMENT -1 | /*M!110500 AS BIGINT UNSIGNED */ | /*M!110500 AS BIGINT UNSIGNED START 9223372036854775806 */
--case a sequence with ${options}
CREATE SEQUENCE s ${options} NOCACHE;
SELECT nextval(s), nextval(s), nextval(s);
ALTER SEQUENCE s CACHE 1;
SELECT nextval(s);
SELECT * FROM s;
--end
