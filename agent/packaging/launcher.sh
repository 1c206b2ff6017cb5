#!/bin/sh
# The node agent of 5-Spot: this script, followed by a zip of Python modules.
# At each start it chooses a Python that only root can change, so the host may replace its Python.

# Print a path and each folder above it, and the same for each link on the way.
trail() {
    while [ "$1" ]; do
        printf '%s\n' "$1"
        if [ -L "$1" ] && [ -e "$1" ]; then
            target=$(readlink "$1")
            case $target in /*) trail "$target" ;; *) trail "${1%/*}/$target" ;; esac
        fi
        set -- "${1%/*}"
    done
}

# Search in $files. With -S, Python reads neither of the two folders.
search() {
    follow=$1 && shift
    find "$follow" $files \( -name site-packages -o -name dist-packages \) -prune -o \( "$@" \) -print 2>/dev/null
}

# Print a reason and succeed, if one of these files or folders is in a home folder, or a user can change it.
is_unsafe() (
    set -f
    files=$(for file; do [ -e "$file" ] && printf '%s\n' "$file"; done)
    [ "$files" ] || exit 1
    paths=$(for file in $files $(search -H -type l); do trail "$file"; done)
    for file in $paths; do
        case $file in /home | /root | /var/home | /run/user) echo "it needs files in $file" && exit ;; esac
    done
    # In a sticky folder, a user cannot replace a file of root.
    open=$(
        find / $paths -prune \( ! -user 0 -o ! -type l -perm /022 ! -perm -1000 \) -print || echo "$1"
        search -L ! -user 0 -o ! -type l -perm /022
    )
    [ "$open" ] && echo "a user other than root can change ${open%%"$IFS"*}"
)

# Print why the Python at this resolved path must not run; nothing if it may. It runs only after the checks.
flaw() {
    name=${1##*/} prefix=${1%/*/*} library=
    case $name in python3.1[1-9] | python3.[2-9][0-9]) ;; *) echo "it is $name" && return ;; esac
    # Without these two, Python uses the folder in which it was built.
    for folder in "$prefix/lib/$name" "$prefix/lib64/$name"; do
        [ -e "$folder/os.py" ] && [ -d "$folder/lib-dynload" ] && library=$folder
    done
    [ "$library" ] || { echo "its standard library is not in $prefix/lib" && return; }
    for file in "$prefix/pyvenv.cfg" "${1%/*}/pyvenv.cfg" "$1._pth"; do
        [ -e "$file" ] && echo "$file changes where it finds its modules" && return
    done
    is_unsafe "$1" "$prefix"/lib*/"$name" "$prefix"/lib*/python3*.zip "$prefix"/lib*/lib"$name"*.so* && return
    # Python also reads new files in these folders, so they must not be sticky either.
    open=$(find -L "$prefix/" "${1%/*}" "${library%/*}" -prune -perm /022 -print)
    [ "$open" ] && echo "a user other than root can change ${open%%"$IFS"*}" && return
    # As with ldd, the loader lists the shared libraries and runs nothing. Those of the distribution are safe.
    modules=$(printf '%s:' "$library"/lib-dynload/*.so)
    shared=$(LD_TRACE_LOADED_OBJECTS=1 LD_PRELOAD=$modules "$1" -X5spot-agent -IBSc '' 2>/dev/null |
        sed -En '\,=> (/usr)?/lib(64)?/,d; s,.* => (/.*) \(0x.*,\1,p')
    is_unsafe $shared && return
    "$1" -X5spot-agent -IBSc 'import _ssl, html, zlib' 2>/dev/null || echo "it lacks ssl or other standard modules"
}

# Print the Python to use. Without one, print the reasons and fail.
choose() {
    IFS='
'
    refused= seen=
    # find fails in a working folder that the user cannot read.
    cd /
    for folder in /usr/bin /usr/local/bin; do
        for candidate in "$folder/python3" "$folder"/python3.[1-9][0-9]; do
            [ -x "$candidate" ] && python=$(readlink -f "$candidate") || continue
            case $seen in *"<$python>"*) continue ;; esac
            seen="$seen<$python>" why=$(flaw "$python")
            [ "$why" ] || { printf '%s\n' "$python" && return; }
            refused="$refused; not $candidate: $why"
        done
    done
    printf '%s\n' "$refused"
    return 1
}

# Print each program that the checks need and the host lacks.
missing_tools() {
    for tool in find readlink sed; do command -v "$tool" >/dev/null || printf '%s, ' "$tool"; done
}

# NixOS has its programs in the last folder.
tools=/usr/bin:/bin:/run/current-system/sw/bin
missing=$(PATH=$tools && missing_tools)
[ "$missing" ] && printf '%s\n' "Error: the agent cannot check the Python of this host without ${missing%, } in $tools. \
Install or link them there" >&2 && exit 69

# These save half a megabyte.
export LC_ALL=C MALLOC_ARENA_MAX=1
# By -X5spot-agent, the running agent knows that this Python is no program of the owner.
found=$(PATH=$tools && choose) && exec "$found" -X5spot-agent -Xutf8 -IBS -- "$0" "$@"
printf '%s\n' "Error: this host has no Python 3.11 or later in /usr/bin or /usr/local/bin that only root can change$found. \
Install a package of Python 3.11 or later, such as python3.12 on RHEL 9; an older python3 can stay as it is. \
If such a Python is in another folder, link it as /usr/local/bin/python3.NN. \
Or build the static file 5spot-agent on Debian 12 with \`make agent\`, which needs no Python here" >&2
exit 69
