-- Prints an INSERT of up to @rows rows for each empty table of the database. Nine of ten values that may be NULL are NULL.
SELECT concat('INSERT IGNORE INTO `', table_name, '` SELECT ', group_concat(
    'if(', is_nullable = 'YES', ' AND (seq + ', ordinal_position, ') % 10, NULL, ',
    CASE
      WHEN data_type IN ('enum', 'set', 'bit') THEN '1'
      WHEN data_type RLIKE 'date|time' THEN 'from_unixtime(1700000000 + seq)'
      WHEN data_type RLIKE 'text|blob' THEN 'concat(seq, repeat(concat(" ", left(md5(seq), 7)), seq % 40))'
      WHEN data_type RLIKE 'char|binary' THEN 'left(md5(seq), 8 + seq % 20)'
      ELSE 'seq'
    END, ')' ORDER BY ordinal_position),
  ' FROM seq_1_to_', @rows, ' WHERE NOT EXISTS (SELECT 1 FROM `', table_name, '`);')
FROM information_schema.columns WHERE table_schema = database() GROUP BY table_name
