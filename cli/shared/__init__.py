"""What several commands, or the library, need. Nothing here imports a command or its folder.

A folder is named for its job. ARCHITECTURE.md lists them, in the order in which they may import each other.
"""
