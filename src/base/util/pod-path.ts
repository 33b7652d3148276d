const MAX_PATH_LENGTH = 500;

/**
 * True if a URL path, including its query, cannot escape the pod that it is sent to. The request is proxied by the API
 * server, so a plain or escaped `..` could read any object that the runner has permission to read.
 */
export const isSafePodProxyPath = (path: string): boolean =>
  path.length <= MAX_PATH_LENGTH &&
  /^\/[\w.~!$&'()*+,;=:@%/?-]*$/.test(path) &&
  !/%(?:2f|5c)/i.test(path) &&
  !path.split(/[/?]/).some((segment) => /^(?:\.|%2e){1,2}$/i.test(segment));
