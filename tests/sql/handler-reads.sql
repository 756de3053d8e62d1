# HANDLER goes on from a key that it has not found.
CREATE TABLE t (a INT PRIMARY KEY); INSERT INTO t VALUES (10), (20), (30); HANDLER t OPEN;
--for key in 5 | 15 | 20 | 35
HANDLER t READ `PRIMARY` = (${key}); HANDLER t READ `PRIMARY` NEXT;
--end
HANDLER t CLOSE;
