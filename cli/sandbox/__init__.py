"""`5spot sandbox`: `controllers.py` runs the controllers, `story.py` shows lines, `table.py` a live table."""
