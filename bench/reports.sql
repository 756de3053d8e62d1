-- 01 totals of shipped items
SELECT outcome, state, sum(quantity), sum(amount), sum(amount * (1 - discount)), sum(amount * (1 - discount) * (1 + tax)),
  avg(quantity), avg(amount), avg(discount), count(*)
FROM items WHERE shipped <= DATE '2021-12-01' - INTERVAL 90 DAY
GROUP BY outcome, state ORDER BY outcome, state

-- 02 cheapest suppliers
SELECT s.balance, s.name, n.name, p.id, p.maker, s.address, s.phone, s.remark
FROM parts p, suppliers s, offers f, nations n, regions r
WHERE f.part = p.id AND f.supplier = s.id AND s.nation = n.id AND n.region = r.id
  AND p.size = 23 AND p.kind LIKE '%oak' AND r.name = 'Europe'
  AND f.cost = (SELECT min(f2.cost) FROM offers f2, suppliers s2, nations n2, regions r2
                WHERE f2.part = p.id AND f2.supplier = s2.id AND s2.nation = n2.id AND n2.region = r2.id AND r2.name = 'Europe')
ORDER BY s.balance DESC, n.name, s.name, p.id LIMIT 100

-- 03 largest unshipped orders
SELECT i.ord, sum(i.amount * (1 - i.discount)) AS revenue, o.placed, o.express
FROM customers c, orders o, items i
WHERE o.customer = c.id AND i.ord = o.id AND c.trade = 'farming' AND o.placed < '2018-03-20' AND i.shipped > '2018-03-20'
GROUP BY i.ord, o.placed, o.express ORDER BY revenue DESC, o.placed, i.ord LIMIT 10

-- 04 late orders by urgency
SELECT urgency, count(*) FROM orders o
WHERE placed >= '2016-04-01' AND placed < DATE '2016-04-01' + INTERVAL 3 MONTH
  AND EXISTS (SELECT * FROM items i WHERE i.ord = o.id AND i.promised < i.received)
GROUP BY urgency ORDER BY urgency

-- 05 domestic revenue
SELECT n.name, sum(i.amount * (1 - i.discount)) AS revenue
FROM customers c, orders o, items i, suppliers s, nations n, regions r
WHERE o.customer = c.id AND i.ord = o.id AND i.supplier = s.id AND c.nation = s.nation AND s.nation = n.id AND n.region = r.id
  AND r.name = 'Asia' AND o.placed >= '2017-01-01' AND o.placed < DATE '2017-01-01' + INTERVAL 1 YEAR
GROUP BY n.name ORDER BY revenue DESC

-- 06 cost of discounts
SELECT sum(amount * discount) FROM items
WHERE shipped >= '2017-01-01' AND shipped < DATE '2017-01-01' + INTERVAL 1 YEAR
  AND discount BETWEEN 0.04 - 0.01 AND 0.04 + 0.01 AND quantity < 25

-- 07 trade of two nations
SELECT seller, buyer, year, sum(revenue)
FROM (SELECT n1.name AS seller, n2.name AS buyer, extract(YEAR FROM i.shipped) AS year, i.amount * (1 - i.discount) AS revenue
      FROM suppliers s, items i, orders o, customers c, nations n1, nations n2
      WHERE i.supplier = s.id AND i.ord = o.id AND o.customer = c.id AND s.nation = n1.id AND c.nation = n2.id
        AND (n1.name = 'Spain' AND n2.name = 'Poland' OR n1.name = 'Poland' AND n2.name = 'Spain')
        AND i.shipped BETWEEN '2018-01-01' AND '2019-12-31') sales
GROUP BY seller, buyer, year ORDER BY seller, buyer, year

-- 08 market share of a nation
SELECT year, sum(CASE WHEN seller = 'Chile' THEN revenue ELSE 0 END) / sum(revenue)
FROM (SELECT extract(YEAR FROM o.placed) AS year, i.amount * (1 - i.discount) AS revenue, n2.name AS seller
      FROM parts p, suppliers s, items i, orders o, customers c, nations n1, nations n2, regions r
      WHERE i.part = p.id AND i.supplier = s.id AND i.ord = o.id AND o.customer = c.id AND c.nation = n1.id
        AND n1.region = r.id AND s.nation = n2.id
        AND r.name = 'America' AND o.placed BETWEEN '2018-01-01' AND '2019-12-31' AND p.kind = 'basic oiled birch') sales
GROUP BY year ORDER BY year

-- 09 profit by nation and year
SELECT seller, year, sum(profit)
FROM (SELECT n.name AS seller, extract(YEAR FROM o.placed) AS year, i.amount * (1 - i.discount) - f.cost * i.quantity AS profit
      FROM parts p, suppliers s, items i, offers f, orders o, nations n
      WHERE i.supplier = s.id AND f.supplier = i.supplier AND f.part = i.part AND i.part = p.id AND i.ord = o.id
        AND s.nation = n.id AND p.name LIKE '%garden%') sales
GROUP BY seller, year ORDER BY seller, year DESC

-- 10 customers with returns
SELECT c.id, c.name, sum(i.amount * (1 - i.discount)) AS lost, c.balance, n.name, c.address, c.phone, c.remark
FROM customers c, orders o, items i, nations n
WHERE o.customer = c.id AND i.ord = o.id AND c.nation = n.id
  AND o.placed >= '2016-09-01' AND o.placed < DATE '2016-09-01' + INTERVAL 3 MONTH AND i.outcome = 'R'
GROUP BY c.id, c.name, c.balance, c.phone, n.name, c.address, c.remark ORDER BY lost DESC, c.id LIMIT 20

-- 11 most valuable stock
SELECT f.part, sum(f.cost * f.stock) AS worth
FROM offers f, suppliers s, nations n WHERE f.supplier = s.id AND s.nation = n.id AND n.name = 'Poland'
GROUP BY f.part
HAVING worth > (SELECT sum(f2.cost * f2.stock) / {suppliers} FROM offers f2, suppliers s2, nations n2
                WHERE f2.supplier = s2.id AND s2.nation = n2.id AND n2.name = 'Poland')
ORDER BY worth DESC

-- 12 late items by carrier
SELECT i.carrier, sum(CASE WHEN o.urgency = '1 at once' OR o.urgency = '2 soon' THEN 1 ELSE 0 END),
  sum(CASE WHEN o.urgency <> '1 at once' AND o.urgency <> '2 soon' THEN 1 ELSE 0 END)
FROM orders o, items i
WHERE i.ord = o.id AND i.carrier IN ('post', 'barge') AND i.promised < i.received AND i.shipped < i.promised
  AND i.received >= '2017-01-01' AND i.received < DATE '2017-01-01' + INTERVAL 1 YEAR
GROUP BY i.carrier ORDER BY i.carrier

-- 13 orders per customer
SELECT bought, count(*) AS buyers
FROM (SELECT c.id, count(o.id) AS bought
      FROM customers c LEFT JOIN orders o ON o.customer = c.id AND o.remark NOT LIKE '%urgent%refund%' GROUP BY c.id) counts
GROUP BY bought ORDER BY buyers DESC, bought DESC

-- 14 share of a product line
SELECT 100 * sum(CASE WHEN p.kind LIKE 'deluxe%' THEN i.amount * (1 - i.discount) ELSE 0 END) / sum(i.amount * (1 - i.discount))
FROM items i, parts p
WHERE i.part = p.id AND i.shipped >= '2018-10-01' AND i.shipped < DATE '2018-10-01' + INTERVAL 1 MONTH

-- 15 best supplier
WITH sales AS (SELECT supplier, sum(amount * (1 - discount)) AS revenue FROM items
               WHERE shipped >= '2019-01-01' AND shipped < DATE '2019-01-01' + INTERVAL 3 MONTH GROUP BY supplier)
SELECT s.id, s.name, s.address, s.phone, revenue FROM suppliers s, sales
WHERE sales.supplier = s.id AND revenue = (SELECT max(revenue) FROM sales) ORDER BY s.id

-- 16 choice of suppliers
SELECT p.brand, p.kind, p.size, count(DISTINCT f.supplier) AS choice
FROM offers f, parts p
WHERE f.part = p.id AND p.brand <> 'brand 17' AND p.kind NOT LIKE 'sturdy waxed%' AND p.size IN (2, 8, 13, 21, 27, 34, 41, 48)
  AND f.supplier NOT IN (SELECT id FROM suppliers WHERE remark LIKE '%damaged%parcel%')
GROUP BY p.brand, p.kind, p.size ORDER BY choice DESC, p.brand, p.kind, p.size

-- 17 revenue of small lots
SELECT sum(i.amount) / 7 FROM items i, parts p
WHERE i.part = p.id AND p.brand = 'brand 12' AND p.packing = 'medium crate'
  AND i.quantity < (SELECT 0.2 * avg(quantity) FROM items WHERE part = p.id)

-- 18 very large orders
SELECT c.name, c.id, o.id, o.placed, o.total, sum(i.quantity)
FROM customers c, orders o, items i
WHERE o.customer = c.id AND i.ord = o.id AND o.id IN (SELECT ord FROM items GROUP BY ord HAVING sum(quantity) > 290)
GROUP BY c.name, c.id, o.id, o.placed, o.total ORDER BY o.total DESC, o.placed, o.id LIMIT 100

-- 19 three special offers
SELECT sum(i.amount * (1 - i.discount)) FROM items i, parts p
WHERE i.part = p.id AND p.brand = 'brand 3' AND p.packing IN ('tiny box', 'tiny crate', 'tiny bag', 'tiny tin')
    AND i.quantity BETWEEN 2 AND 12 AND p.size BETWEEN 1 AND 5 AND i.carrier IN ('plane', 'courier') AND i.handover = 'at the door'
  OR i.part = p.id AND p.brand = 'brand 12' AND p.packing IN ('medium box', 'medium sack', 'medium bag', 'medium tube')
    AND i.quantity BETWEEN 11 AND 21 AND p.size BETWEEN 1 AND 10 AND i.carrier IN ('plane', 'courier') AND i.handover = 'at the door'
  OR i.part = p.id AND p.brand = 'brand 21' AND p.packing IN ('huge box', 'huge crate', 'huge barrel', 'huge pallet')
    AND i.quantity BETWEEN 22 AND 32 AND p.size BETWEEN 1 AND 15 AND i.carrier IN ('plane', 'courier') AND i.handover = 'at the door'

-- 20 suppliers with a surplus
SELECT s.name, s.address FROM suppliers s, nations n
WHERE s.nation = n.id AND n.name = 'Mexico'
  AND s.id IN (SELECT f.supplier FROM offers f
               WHERE f.part IN (SELECT id FROM parts WHERE name LIKE 'winter%')
                 AND f.stock > (SELECT 0.5 * sum(quantity) FROM items WHERE part = f.part AND supplier = f.supplier
                                AND shipped >= '2017-01-01' AND shipped < DATE '2017-01-01' + INTERVAL 1 YEAR))
ORDER BY s.name

-- 21 the only late supplier
SELECT s.name, count(*) AS delays
FROM suppliers s, items i, orders o, nations n
WHERE i.supplier = s.id AND i.ord = o.id AND s.nation = n.id AND o.state = 'D' AND i.received > i.promised AND n.name = 'Ghana'
  AND EXISTS (SELECT * FROM items i2 WHERE i2.ord = i.ord AND i2.supplier <> i.supplier)
  AND NOT EXISTS (SELECT * FROM items i3 WHERE i3.ord = i.ord AND i3.supplier <> i.supplier AND i3.received > i3.promised)
GROUP BY s.name ORDER BY delays DESC, s.name LIMIT 100

-- 22 rich without orders
SELECT code, count(*), sum(balance)
FROM (SELECT substring(phone, 1, 2) AS code, balance FROM customers c
      WHERE substring(phone, 1, 2) IN ('12', '15', '19', '22', '26', '28', '33')
        AND balance > (SELECT avg(balance) FROM customers
                       WHERE balance > 0 AND substring(phone, 1, 2) IN ('12', '15', '19', '22', '26', '28', '33'))
        AND NOT EXISTS (SELECT * FROM orders o WHERE o.customer = c.id)) prospects
GROUP BY code ORDER BY code
