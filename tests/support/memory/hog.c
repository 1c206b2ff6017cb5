/* hog MIB FILE          fills that much memory as fast as it can, creates the file, and waits.
 * hog map DATA FILE     the same, but it maps the file or disk DATA, and reads it once.
 * hog -- PROGRAM ...    runs a program with only the capability of the unit. */
#include <fcntl.h>
#include <linux/capability.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

int main(int count, char **words) {
    if (count < 3) return 2;
    if (strcmp(words[1], "--") == 0) {
        for (int capability = 0; capability == CAP_DAC_OVERRIDE || prctl(PR_CAPBSET_DROP, capability) == 0; capability++) {}
        execv(words[2], words + 2);
        return 1;
    }
    if (strcmp(words[1], "map") == 0) {
        int data = open(words[2], O_RDONLY);
        size_t size = lseek(data, 0, SEEK_END);
        volatile char *memory = mmap(0, size, PROT_READ, MAP_SHARED, data, 0);
        if (memory == MAP_FAILED) return 1;
        for (size_t at = 0; at < size; at += 4096) (void)memory[at];
    } else {
        size_t size = (size_t)atol(words[1]) << 20;
        volatile char *memory = malloc(size);
        if (!memory) return 1;
        for (size_t at = 0; at < size; at += 4096) memory[at] = 1;
    }
    close(creat(words[count - 1], 0644));
    pause();
}
