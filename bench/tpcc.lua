-- TPC-C's population and five transactions, for sysbench. tpcc.py creates the tables, runs this, and checks the result.
-- Terminals do not pause, so the rates are not tpmC.

sysbench.cmdline.options = {
  warehouses = {"Number of warehouses", 2},
  settings = {"The statement that begins a session", "DO 0"},
}

local ITEMS, DISTRICTS, CUSTOMERS, FIRST_UNDELIVERED = 100000, 10, 3000, 2101
local SYLLABLES = {[0] = "BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"}
local uniform, format = sysbench.rand.uniform, string.format
local connection, letters

local function execute(...) return connection:query(format(...)) end
local function row(...) return connection:query_row(format(...)) end

-- The specification's NURand.
local function skewed(mask, constant, low, high)
  return (bit.bor(uniform(0, mask), uniform(low, high)) + constant) % (high - low + 1) + low
end

local function last_name(n)
  return SYLLABLES[math.floor(n / 100)] .. SYLLABLES[math.floor(n / 10) % 10] .. SYLLABLES[n % 10]
end

function thread_init()
  connection = sysbench.sql.driver():connect()
  connection:query(sysbench.opt.settings)
  execute("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
end

-- The population

local function text(shortest, longest)
  local first = uniform(1, #letters - longest)
  return "'" .. letters:sub(first, first + uniform(shortest, longest) - 1) .. "'"
end

local function address()
  return format("%s,%s,%s,%s,'%04d11111'", text(10, 20), text(10, 20), text(10, 20), text(2, 2), uniform(0, 9999))
end

local function brand()
  local data = text(26, 50)
  return uniform(1, 10) == 1 and "'ORIGINAL" .. data:sub(10) or data
end

local function insert(name, count, values)
  for first = 1, count, 2000 do
    local rows = {}
    for i = first, math.min(first + 1999, count) do rows[#rows + 1] = table.concat({values(i)}, ",") end
    execute("INSERT INTO %s VALUES (%s)", name, table.concat(rows, "),("))
  end
end

local function load_orders(w, d)
  local buyers, lines = {}, {}
  for i = 1, CUSTOMERS do
    local j = uniform(1, i)
    buyers[i] = buyers[j]
    buyers[j] = i
  end
  insert("orders", CUSTOMERS, function(o)
    local count = uniform(5, 15)
    for number = 1, count do lines[#lines + 1] = {o, number} end
    return w, d, o, buyers[o], "now()", o < FIRST_UNDELIVERED and uniform(1, 10) or "NULL", count, 1
  end)
  insert("order_line", #lines, function(i)
    local o, number = unpack(lines[i])
    local delivered = o < FIRST_UNDELIVERED
    return w, d, o, number, uniform(1, ITEMS), w, delivered and "now()" or "NULL", 5,
           delivered and 0 or uniform(1, 999999) / 100, text(24, 24)
  end)
  insert("new_order", CUSTOMERS - FIRST_UNDELIVERED + 1, function(i) return w, d, FIRST_UNDELIVERED + i - 1 end)
end

local function load_warehouse(w)
  insert("warehouse", 1, function() return w, text(6, 10), address(), uniform(0, 2000) / 1e4, 300000 end)
  insert("stock", ITEMS, function(i)
    local notes = {}
    for d = 1, DISTRICTS do notes[d] = text(24, 24) end
    return w, i, uniform(10, 100), table.concat(notes, ","), 0, 0, 0, brand()
  end)
  insert("district", DISTRICTS, function(d)
    return w, d, text(6, 10), address(), uniform(0, 2000) / 1e4, 30000, CUSTOMERS + 1
  end)
  for d = 1, DISTRICTS do
    insert("customer", CUSTOMERS, function(c)
      return w, d, c, text(8, 16), "'OE'", "'" .. last_name(c <= 1000 and c - 1 or skewed(255, 157, 0, 999)) .. "'",
             address(), text(16, 16), "now()", uniform(1, 10) == 1 and "'BC'" or "'GC'", 50000, uniform(0, 5000) / 1e4,
             -10, 10, 1, 0, text(300, 500)
    end)
    insert("history", CUSTOMERS, function(c) return w, d, c, w, d, "now()", 10, text(12, 24) end)
    load_orders(w, d)
  end
end

function prepare()
  thread_init()
  letters = sysbench.rand.string(string.rep("@", 65536))
  execute("SET foreign_key_checks = 0")
  insert("item", ITEMS, function(i) return i, uniform(1, 10000), text(14, 24), uniform(100, 10000) / 100, brand() end)
  for w = 1, sysbench.opt.warehouses do load_warehouse(w) end
end

-- The transactions. Each gets the terminal's warehouse and a district, and returns true to roll back.

local function maybe_remote(w, percent)
  local count = sysbench.opt.warehouses
  if count == 1 or uniform(1, 100) > percent then return w end
  return (w + uniform(0, count - 2)) % count + 1
end

local function customer_key(w, d, c) return format("c_w_id = %d AND c_d_id = %d AND c_id = %d", w, d, c) end

-- By number, or the middle one of those with a last name.
local function choose_customer(w, d)
  if uniform(1, 100) > 60 then return skewed(1023, 259, 1, CUSTOMERS) end
  local found = execute("SELECT c_id FROM customer WHERE c_w_id = %d AND c_d_id = %d AND c_last = '%s' ORDER BY c_first",
                        w, d, last_name(skewed(255, 223, 0, 999)))
  for _ = 2, math.ceil(found.nrows / 2) do found:fetch_row() end
  return found:fetch_row()[1]
end

local function new_order(w, d)
  local c, lines, all_local = skewed(1023, 259, 1, CUSTOMERS), {}, 1
  for i = 1, uniform(5, 15) do
    lines[i] = {item = skewed(8191, 7911, 1, ITEMS), supplier = maybe_remote(w, 1), quantity = uniform(1, 10)}
    if lines[i].supplier ~= w then all_local = 0 end
  end
  table.sort(lines, function(a, b) return a.item < b.item end) -- one order of locks avoids deadlocks
  if uniform(1, 100) == 1 then lines[#lines].item = ITEMS + 1 end
  assert(row("SELECT c_discount, c_last, c_credit, w_tax FROM customer JOIN warehouse ON w_id = c_w_id WHERE %s",
             customer_key(w, d, c)))
  local o = row("SELECT d_next_o_id, d_tax FROM district WHERE d_w_id = %d AND d_id = %d FOR UPDATE", w, d)
  execute("UPDATE district SET d_next_o_id = %d WHERE d_w_id = %d AND d_id = %d", o + 1, w, d)
  execute("INSERT INTO orders VALUES (%d, %d, %d, %d, now(), NULL, %d, %d)", w, d, o, c, #lines, all_local)
  execute("INSERT INTO new_order VALUES (%d, %d, %d)", w, d, o)
  for number, line in ipairs(lines) do
    local price = row("SELECT i_price, i_name, i_data FROM item WHERE i_id = %d", line.item)
    assert((price == nil) == (line.item > ITEMS))
    if not price then return true end
    local key = format("s_w_id = %d AND s_i_id = %d", line.supplier, line.item)
    local quantity, note = row("SELECT s_quantity, s_dist_%02d, s_data FROM stock WHERE %s FOR UPDATE", d, key)
    local left = quantity - line.quantity
    execute([[UPDATE stock SET s_quantity = %d, s_ytd = s_ytd + %d, s_order_cnt = s_order_cnt + 1,
              s_remote_cnt = s_remote_cnt + %d WHERE %s]],
            left < 10 and left + 91 or left, line.quantity, line.supplier == w and 0 or 1, key)
    execute("INSERT INTO order_line VALUES (%d, %d, %d, %d, %d, %d, NULL, %d, %.2f, '%s')",
            w, d, o, number, line.item, line.supplier, line.quantity, line.quantity * price, note)
  end
end

local function payment(w, d)
  local amount, c_w = uniform(100, 500000) / 100, maybe_remote(w, 15)
  local c_d = c_w == w and d or uniform(1, DISTRICTS)
  execute("UPDATE warehouse SET w_ytd = w_ytd + %.2f WHERE w_id = %d", amount, w)
  local w_name = row("SELECT w_name, w_street_1, w_street_2, w_city, w_state, w_zip FROM warehouse WHERE w_id = %d", w)
  execute("UPDATE district SET d_ytd = d_ytd + %.2f WHERE d_w_id = %d AND d_id = %d", amount, w, d)
  local d_name = row([[SELECT d_name, d_street_1, d_street_2, d_city, d_state, d_zip FROM district
                       WHERE d_w_id = %d AND d_id = %d]], w, d)
  local c = choose_customer(c_w, c_d)
  local key, remark = customer_key(c_w, c_d, c), ""
  local credit = row([[SELECT c_credit, c_first, c_middle, c_last, c_street_1, c_street_2, c_city, c_state, c_zip, c_phone,
                       c_since, c_credit_lim, c_discount, c_balance FROM customer WHERE %s FOR UPDATE]], key)
  if credit == "BC" then
    local data = format("%d %d %d %d %d %.2f %s", c, c_d, c_w, d, w, amount, row("SELECT c_data FROM customer WHERE %s", key))
    remark = format(", c_data = '%s'", data:sub(1, 500))
  end
  execute([[UPDATE customer SET c_balance = c_balance - %.2f, c_ytd_payment = c_ytd_payment + %.2f,
            c_payment_cnt = c_payment_cnt + 1%s WHERE %s]], amount, amount, remark, key)
  execute("INSERT INTO history VALUES (%d, %d, %d, %d, %d, now(), %.2f, '%s    %s')", c_w, c_d, c, w, d, amount, w_name, d_name)
end

local function order_status(w, d)
  local c = choose_customer(w, d)
  assert(row("SELECT c_balance, c_first, c_middle, c_last FROM customer WHERE %s", customer_key(w, d, c)))
  local o = row([[SELECT o_id, o_entry_d, o_carrier_id FROM orders WHERE o_w_id = %d AND o_d_id = %d AND o_c_id = %d
                  ORDER BY o_id DESC LIMIT 1]], w, d, c)
  execute([[SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line
            WHERE ol_w_id = %d AND ol_d_id = %d AND ol_o_id = %d]], w, d, o)
end

local function delivery(w)
  local carrier = uniform(1, 10)
  for d = 1, DISTRICTS do
    local o = row("SELECT no_o_id FROM new_order WHERE no_w_id = %d AND no_d_id = %d ORDER BY no_o_id LIMIT 1 FOR UPDATE", w, d)
    if o then
      local order = format("o_w_id = %d AND o_d_id = %d AND o_id = %d", w, d, o)
      local lines = format("ol_w_id = %d AND ol_d_id = %d AND ol_o_id = %d", w, d, o)
      execute("DELETE FROM new_order WHERE no_w_id = %d AND no_d_id = %d AND no_o_id = %d", w, d, o)
      local c = row("SELECT o_c_id FROM orders WHERE %s", order)
      execute("UPDATE orders SET o_carrier_id = %d WHERE %s", carrier, order)
      execute("UPDATE order_line SET ol_delivery_d = now() WHERE %s", lines)
      local total = row("SELECT sum(ol_amount) FROM order_line WHERE %s", lines)
      execute("UPDATE customer SET c_balance = c_balance + %s, c_delivery_cnt = c_delivery_cnt + 1 WHERE %s",
              total, customer_key(w, d, c))
    end
  end
end

local function stock_level(w, d)
  local o = row("SELECT d_next_o_id FROM district WHERE d_w_id = %d AND d_id = %d", w, d)
  execute([[SELECT count(DISTINCT s_i_id) FROM order_line JOIN stock ON s_w_id = ol_w_id AND s_i_id = ol_i_id
            WHERE ol_w_id = %d AND ol_d_id = %d AND ol_o_id BETWEEN %d AND %d AND s_quantity < %d]],
          w, d, o - 20, o - 1, uniform(10, 20))
end

function event()
  local n = uniform(1, 100)
  local transaction = n <= 45 and new_order or n <= 88 and payment or n <= 92 and order_status or n <= 96 and delivery
                      or stock_level
  execute("BEGIN")
  execute(transaction(sysbench.tid % sysbench.opt.warehouses + 1, uniform(1, DISTRICTS)) and "ROLLBACK" or "COMMIT")
end

-- After a deadlock or a timeout. The attempt does not count.
function sysbench.hooks.before_restart_event() execute("ROLLBACK") end
