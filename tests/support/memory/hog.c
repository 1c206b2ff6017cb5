/* hog MIB FILE          fills that much memory as fast as it can, creates the file, and waits.
 * hog -- PROGRAM ...    runs a program without capabilities, as the unit does. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

int main(int count, char **words) {
    if (count < 3) return 2;
    if (strcmp(words[1], "--") == 0) {
        for (int capability = 0; prctl(PR_CAPBSET_DROP, capability) == 0; capability++) {}
        execv(words[2], words + 2);
        return 1;
    }
    size_t size = (size_t)atol(words[1]) << 20;
    volatile char *memory = malloc(size);
    if (!memory) return 1;
    for (size_t at = 0; at < size; at += 4096) memory[at] = 1;
    close(creat(words[2], 0644));
    pause();
}
