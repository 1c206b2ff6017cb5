"""What k0smotron does to a host after a loan. The controller, `lint` and `uninstall` judge that alike.

`flags` reads the commands of an installation, `reset` describes the reset that follows from them and
completes it, and `harm` says which resets destroy data or leave the kubelet running.
"""
