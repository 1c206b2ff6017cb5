"""Dask, Ray and Spark for real nodes, in a network without a way out.

The tests pull no image. So each engine comes from PyPI, in the version that its example names, and a small
image of the same name finds it in folders that every container mounts. The manifests need no change for that.
"""
