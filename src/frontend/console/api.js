// Requests to the node that has served the page.

const TIMEOUT_MS = 10_000;

export class ApiError extends Error {
  // `status` 0: the node has not answered.
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

export async function request(path, options = {}) {
  let response, body;
  try {
    // The origin has no user name or password, which fetch would refuse.
    response = await fetch(location.origin + path, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) });
    body = await response.json();
  } catch {
    throw new ApiError(0, "This node does not answer.");
  }
  if (!response.ok) throw new ApiError(response.status, body.message);
  return body;
}

// RESP2 sends a map as [name, value, name, value, …].
export const pairs = (flat) => flat.flatMap((name, i) => (i % 2 === 0 ? [[name, flat[i + 1]]] : []));
export const fields = (flat) => Object.fromEntries(pairs(flat));
