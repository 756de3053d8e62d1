-- For sysbench: each event takes the first free job, and replaces it with a new one at the end of the queue.
function thread_init()
  connection = sysbench.sql.driver():connect()
end

function event()
  connection:query("BEGIN")
  local id = connection:query_row("SELECT id, body FROM job WHERE queue = 'mail' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED")
  connection:query("DELETE FROM job WHERE id = " .. assert(id, "a worker has found no job"))
  connection:query("COMMIT")
  connection:query("INSERT INTO job (queue, body) VALUES ('mail', 'again')")
end
