"""Objects and Nodes without their Machine. Both a creation and a removal have to deal with them."""
