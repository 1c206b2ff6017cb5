"""`5spot history`: `rules` adds the records up, and `tables` and `page` show them."""
