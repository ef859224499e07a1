/* Runs ZooKeeper's C client against the servers in the only argument.
   Prints a line per passed check. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

static volatile int changed = 0;

static void on_event(zhandle_t *zh, int type, int state, const char *path, void *context) {
  if (type == ZOO_CHANGED_EVENT) changed = 1;
}

static void works(const char *name, int holds) {
  printf("%s: %s\n", holds ? "ok" : "FAILED", name);
}

/* Waits up to five minutes for the client to connect. */
static int until_connected(zhandle_t *zh) {
  for (int tries = 0; tries < 30000 && zoo_state(zh) != ZOO_CONNECTED_STATE; tries++) usleep(10000);
  return zoo_state(zh) == ZOO_CONNECTED_STATE;
}

int main(int count, char **arguments) {
  char path[256], data[16];
  int length = sizeof data;
  struct Stat stat;
  zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
  zhandle_t *zh = zookeeper_init(arguments[1], on_event, 20000, 0, 0, 0);
  works("connect", until_connected(zh));
  int made = zoo_create(zh, "/c", "1", 1, &ZOO_OPEN_ACL_UNSAFE, 0, path, sizeof path);
  works("create", made == ZOK && strcmp(path, "/c") == 0);
  works("get with a watch", zoo_get(zh, "/c", 1, data, &length, &stat) == ZOK && data[0] == '1');
  works("set", zoo_set(zh, "/c", "2", 1, 0) == ZOK);
  works("set of an old version", zoo_set(zh, "/c", "3", 1, 0) == ZBADVERSION);
  for (int tries = 0; tries < 30000 && !changed; tries++) usleep(10000);
  works("the event", changed);
  struct String_vector names;
  works("children", zoo_get_children(zh, "/", 0, &names) == ZOK && names.count == 2);
  works("delete", zoo_delete(zh, "/c", 1) == ZOK && zoo_exists(zh, "/c", 0, &stat) == ZNONODE);
  works("close", zookeeper_close(zh) == ZOK);
  return 0;
}
