// Requests to the node that has served the page.

// While a request waits, /health/live tells a node that is busy from one that stands still.
const PROBE_AFTER_MS = 1000;
const PROBE_TIMEOUT_MS = 2000;
// Long enough to fill in the browser's login dialog, which holds up the request.
const TIMEOUT_MS = 120_000;

export class ApiError extends Error {
  // `status` 0: the node has not answered.
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

// After a refused login nothing more is sent: each request would be a failed login, and a dialog.
let refusal = null;

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// The origin has no user name or password, which fetch would refuse.
const send = (path, options) => fetch(location.origin + path, options);

async function abortIfSilent(controller) {
  const deadline = Date.now() + TIMEOUT_MS;
  const isLive = () => send("/health/live", { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }).then(() => true, () => false);
  do await sleep(PROBE_AFTER_MS);
  while (!controller.signal.aborted && Date.now() < deadline && await isLive());
  controller.abort();
}

export async function request(path, options = {}) {
  if (refusal) throw refusal;
  const controller = new AbortController();
  let response, body;
  abortIfSilent(controller);
  try {
    response = await send(path, { ...options, signal: controller.signal });
    body = await response.json();
  } catch {
    throw new ApiError(0, "The node that serves this page does not answer.");
  } finally {
    controller.abort();
  }
  if (response.status === 401) throw (refusal = new ApiError(401, `The node wants a login: ${body.message}.`));
  if (!response.ok) throw new ApiError(response.status, body.message);
  return body;
}

// RESP2 sends a map as [name, value, name, value, …].
export const pairs = (flat) => flat.flatMap((name, i) => (i % 2 === 0 ? [[name, flat[i + 1]]] : []));
export const fields = (flat) => Object.fromEntries(pairs(flat));
