"""Entries of `killIfCommands` that the cluster refuses as never matching, and their accepted neighbours."""

DEAD = (
    *("exe:blender", "Exact:code", "!gradle", "path:/usr/bin/emacs", "cmd:blender -b", "ignore:argv:fit.R"),
    *("blender*", "*", "*.exe", ".*matlab.*", "/opt/idea-*/bin", "Visual Studio*", "^java$", "python3.?"),
    *("java, excel", "java,excel", "java;excel", "java|idea", "java | idea", "java\nexcel", "java,"),
    *("/usr/bin/a, /usr/bin/b", "Visual Studio Code, Blender", "Word.exe, Excel.exe", "java, Excel.exe"),
    *('"java"', "'java'", '"blender -b"', "~/bin/pricer", "~ana/pricer", "$HOME/pricer", "${HOME}/pricer"),
    *("exact:", "except: nocase:", "argv:", "argv:ab", "-b", "/", "a/"),
    *(" exact: nocase:exe:blender", "except:gradle*", "nocase:größe, übung"),
)
ACCEPTED = (
    *(
        "java",
        "R",
        "g++",
        "Main$Inner",
        "größe",
        " java\n",
        "exact:code",
        "except: nocase: Gradle",
        "Nuke15.1",
    ),
    *("blender -b", "java -cp lib/*", "java -cp a:b", "train --gpus=0,1", "solver 1,2", "sh -c a; b | c"),
    *(
        "-Xlog:gc*",
        "-javaagent:/opt/a.jar",
        "--include=*.c",
        "MODE=a,b",
        "/usr/bin/java",
        "/opt/Tom & Jerry/",
    ),
    *("C:\\Games\\go.exe", "C:/Games/go.exe", "https://example.com/app?", "ray::IDLE", "nginx: master"),
    *("Run, Robot!.x86_64", "/home/ana/.games/Run, Robot v1.2.exe", "Rockin' Racers", "'Allo.exe"),
    *("argv:exe:blender", "argv:blender*", "except:argv:java, excel", "argv: abc", "argv:微信"),
)
