--case the catalog says which tables are partitioned
CREATE TABLE plain (id INT PRIMARY KEY);
CREATE TABLE divided (id INT PRIMARY KEY) MAX_ROWS = 9 PARTITION BY HASH (id);
SELECT table_name, create_options, engine LIKE concat(@@default_storage_engine, '%') FROM information_schema.tables
  WHERE table_schema = database() ORDER BY 1;
