/** Appends a path to a URL, and keeps the URL's existing path and query parameters. */
export const appendUrlPath = (address: string, path: string): string => {
  const url = new URL(address);
  url.pathname = `${url.pathname.replace(/\/+$/, '')}/${path}`;
  return url.href;
};
