/* A library for the systemd of a test host. Without a hardware clock, the kernel runs timers of the alarm
 * clocks, but refuses to read these clocks. systemd then starts no timer with WakeSystem. */
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now) {
    if (clock == CLOCK_REALTIME_ALARM) clock = CLOCK_REALTIME;
    if (clock == CLOCK_BOOTTIME_ALARM) clock = CLOCK_BOOTTIME;
    return syscall(SYS_clock_gettime, clock, now);
}
