#ifndef KINDRED_SYSTEM_SERVICE_MANAGER_H_
#define KINDRED_SYSTEM_SERVICE_MANAGER_H_

namespace kindred {

// Tells systemd, if it has started this process, that clients are served: a service that is to
// start after this one waits for it. Source: sd_notify(3), which says what is written and where.
void TellServiceManagerReady();

}  // namespace kindred

#endif  // KINDRED_SYSTEM_SERVICE_MANAGER_H_
