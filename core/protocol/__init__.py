"""What the controller and a node agent tell each other on the Node. Both import it; it needs only attrs."""
