"""What the controller and a node agent tell each other. Both import this package; it needs only attrs.

They talk through the labels and annotations of the Node. Start with `keys.py`, which lists them all. The
agent writes its heartbeat (`heartbeat.py`) and requests (`request.py`). The controller asks for features
(`features.py`, `owner_first.py`), and reports the pods of a closed Node (`pods.py`).
"""
