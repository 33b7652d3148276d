const LONGEST = 500;

/**
 * Whether a path, with its query, stays with the pod that it is asked of. It leads through the API server: `..`, written
 * plainly or escaped, would leave the pod and read any object that the runner may read.
 */
export const isPodPath = (path: string): boolean =>
  path.length <= LONGEST &&
  /^\/[\w.~!$&'()*+,;=:@%/?-]*$/.test(path) &&
  !/%(?:2f|5c)/i.test(path) &&
  !path.split(/[/?]/).some((segment) => /^(?:\.|%2e){1,2}$/i.test(segment));
