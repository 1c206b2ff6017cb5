/* A static Python that runs the modules which build.py appends to it. */
#include <Python.h>
#include <nss.h>

PyMODINIT_FUNC PyInit__json(void);
PyMODINIT_FUNC PyInit__ssl(void);

int main(int argc, char **argv)
{
    PyPreConfig before;
    PyConfig config;
    PyStatus status;

    /* Another lookup would load libraries of the host, which belong to another libc. */
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    PyImport_AppendInittab("_json", PyInit__json);
    PyImport_AppendInittab("_ssl", PyInit__ssl);
    PyPreConfig_InitIsolatedConfig(&before);
    before.utf8_mode = 1;
    status = Py_PreInitialize(&before);
    if (PyStatus_Exception(status))
        Py_ExitStatusException(status);
    PyConfig_InitIsolatedConfig(&config);
    config.site_import = 0;
    /* Python then ignores SIGPIPE. Otherwise a write to a closed connection would end the agent. */
    config.install_signal_handlers = 1;
    config.module_search_paths_set = 1;
    /* This path stays valid when an upgrade replaces the file. */
    PyWideStringList_Append(&config.module_search_paths, L"/proc/self/exe");
    PyConfig_SetString(&config, &config.run_command, L"import sys; sys.frozen = True\n"
                       L"from fivespot.agent.main import main; main()");
    PyConfig_SetBytesArgv(&config, argc, argv);
    status = Py_InitializeFromConfig(&config);
    if (PyStatus_Exception(status))
        Py_ExitStatusException(status);
    return Py_RunMain();
}
