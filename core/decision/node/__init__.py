"""What happens on the Node: taints, notice and agent while it is lent, and the drain when it leaves."""
