// The signals of a command that follows writes: the first Ctrl-C asks for the switch-over, and the
// second pauses. SIGTERM counts twice, so that it never switches over. A further signal ends the
// process at once. Any thread.
#ifndef KINDRED_FOLLOW_STOP_REQUESTS_H_
#define KINDRED_FOLLOW_STOP_REQUESTS_H_

namespace kindred {

void CountStopRequests();
int StopRequests();

}  // namespace kindred

#endif  // KINDRED_FOLLOW_STOP_REQUESTS_H_
