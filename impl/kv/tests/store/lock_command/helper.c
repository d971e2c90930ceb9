/* Programs that try to escape from `lock`. */

#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

/* Moves to a new process and session as fast as it can. Each process appends a byte to the file `hops`, and all share
   a lock on that file through their descriptor. It ends when the file is deleted, or after two minutes. */
static int hop(void) {
    int file = open("hops", O_WRONLY | O_APPEND);
    if (flock(file, LOCK_EX) != 0) return 1;
    for (time_t end = time(NULL) + 120; time(NULL) < end && access("hops", F_OK) == 0;) {
        if (write(file, ".", 1) != 1) return 1;
        if (fork() > 0) _exit(0);
        setsid();
    }
    return 0;
}

/* Like `sudo`, becomes the owner of its setuid file for good, closes its descriptors and runs a command. */
static int become(char **command) {
    uid_t owner = geteuid();
    if (owner == getuid()) {
        puts("the user has not changed");
        return 1;
    }
    if (setresuid(owner, owner, owner) != 0) return 2;
    for (int descriptor = 3; descriptor < 64; descriptor++) close(descriptor);
    execvp(command[0], command);
    return 2;
}

int main(int count, char **arguments) {
    return count > 2 && strcmp(arguments[1], "become") == 0 ? become(arguments + 2) : hop();
}
