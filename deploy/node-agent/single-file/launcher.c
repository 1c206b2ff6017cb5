/* A static Python that runs the modules which build.py appends to it. */
#include <Python.h>
#include <nss.h>
#include <openssl/crypto.h>

PyMODINIT_FUNC PyInit__ssl(void);

/* A library of the host brings the host's libc into this process, which then crashes. So the linker sends each
   attempt to load one here: those of OpenSSL and Python, and those of libc for NSS, gconv and IDN. */
void *__wrap_dlopen(const char *file, int mode) { return NULL; }
void *__wrap___libc_dlopen_mode(const char *file, int mode) { return NULL; }

int main(int argc, char **argv)
{
    PyPreConfig before;
    PyConfig config;
    PyStatus status;

    /* The host's nsswitch.conf may name only libraries. These sources are built in. */
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    /* The host's openssl.cnf is for another OpenSSL. It may require providers or engines that this one lacks. */
    OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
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
    /* Without a home, Python looks for one, and reads a pyvenv.cfg or ._pth file near this program. */
    PyConfig_SetString(&config, &config.home, L"/proc/self/exe");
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
