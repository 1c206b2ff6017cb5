"""The output of `5spot simulate` as a table, JSON and YAML."""
