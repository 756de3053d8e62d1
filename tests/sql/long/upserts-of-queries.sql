--case upserts with computed keys, of groups, and from tables of other engines
--include ../include/shop.sql
--messages
--for engine in InnoDB | Aria | MyISAM | MEMORY
CREATE TABLE in_${engine} (a CHAR(9), b INT) ENGINE=${engine} SELECT id a, nullif(user, 7) b FROM orders WHERE id < 3000;
--end
CREATE TABLE sums (k INT PRIMARY KEY, n INT) SELECT seq k, 1 n FROM seq_1_to_2000;
--for source in id + 1500, 1 FROM orders WHERE id <= 1000
  | id % 2500, count(*) FROM orders GROUP BY 1
  | id % 2500 + 1, sum(total) FROM orders GROUP BY id % 2500 ORDER BY NULL
  | DISTINCT total * 3, 1 FROM orders
  | SQL_BUFFER_RESULT id, user FROM orders WHERE id < 2500
  | id * 2, user FROM orders WHERE id < 900 ORDER BY total, id
  | k + 1, c FROM (SELECT total k, count(*) c FROM orders GROUP BY 1) d
  | seq * 3, 1 FROM seq_1_to_3000
  | id, 1 FROM orders ORDER BY id LIMIT 1500, 1000
  | id, 1 FROM users UNION ALL SELECT ord * 3, line FROM items
  | a, b FROM in_InnoDB ORDER BY b, a
  | a, b FROM in_InnoDB WHERE b > 5 AND b % 3 <> 0
  | a, b FROM in_Aria WHERE b > 5 AND b % 3 <> 0
  | a, b FROM in_MyISAM WHERE b > 5 AND b % 3 <> 0
  | a, b FROM in_MEMORY WHERE b > 5 AND b % 3 <> 0
INSERT INTO sums SELECT ${source} ON DUPLICATE KEY UPDATE sums.n = sums.n + VALUES(n);
SELECT row_count(), count(*), sum(k * n) FROM sums;
SET STATEMENT tmp_memory_table_size = 0, sort_buffer_size = 4096 FOR REPLACE INTO sums SELECT ${source};
SELECT row_count(), count(*), sum(k * n) FROM sums;
--end
--for engine in NDB | InnoDB | Aria | MyISAM
CREATE OR REPLACE TEMPORARY TABLE stage (t TEXT) ENGINE=${engine} SELECT seq + 1500 a, md5(seq) t FROM seq_1_to_1500;
REPLACE INTO sums SELECT a, ascii(t) FROM stage;
SELECT row_count(), count(*), sum(k * n) FROM sums;
--end
INSERT IGNORE INTO sums SELECT 9000 DIV (id - 9), 1 FROM orders WHERE id < 20 ORDER BY id;
