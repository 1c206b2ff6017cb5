"""The rules of the commands and of the library's `simulate`, `explain` and `lint`. No decision needs them."""
