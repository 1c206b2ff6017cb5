# syft reads only the files that it is given, and contacts no server.
check-for-app-update: false
enrich: []
# Packages only: SHA256SUMS covers the files.
file:
  metadata:
    selection: none
