/** A path below an address, which may have a path and parameters of its own. */
export const below = (address: string, path: string): string => {
  const url = new URL(address);
  url.pathname = `${url.pathname.replace(/\/+$/, '')}/${path}`;
  return url.href;
};
