import { BlockList, isIP } from 'node:net';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Selects the proxy for a URL from HTTPS_PROXY or HTTP_PROXY (by scheme), ALL_PROXY and NO_PROXY, in upper or lower
 * case. Returns null for a direct connection. Loopback addresses are never proxied, as in Go and in curl's usual
 * settings. The result may contain credentials, so never log it.
 */
export const findProxyForUrl = (url: URL, environment: Environment): string | null => {
  const readVariable = (name: string): string => environment[name.toLowerCase()] ?? environment[name] ?? '';
  const proxy = readVariable(url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY') || readVariable('ALL_PROXY');
  if (proxy === '' || isLoopbackUrl(url) || isExcludedByNoProxy(url, readVariable('NO_PROXY'))) return null;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
};

const getNormalizedHostname = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '').toLowerCase();

const isLoopbackUrl = (url: URL): boolean => {
  const host = getNormalizedHostname(url);
  return host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host);
};

const isExcludedByNoProxy = (url: URL, noProxy: string): boolean => {
  const entries = noProxy.toLowerCase().split(/[\s,]+/);
  return entries.some((entry) => entry !== '' && matchesNoProxyEntry(url, entry));
};

/**
 * A NO_PROXY entry is `*`, a CIDR range such as `10.0.0.0/8`, or a host with an optional port. `example.com`,
 * `.example.com` and `*.example.com` all match the domain and its subdomains.
 */
const matchesNoProxyEntry = (url: URL, entry: string): boolean => {
  if (entry === '*') return true;
  const host = getNormalizedHostname(url);
  if (entry.includes('/')) return isInCidrRange(host, entry);
  const hostPortMatch = /^(?<name>\[.+\]|[^:]+)(?::(?<port>\d+))?$/.exec(entry);
  const name = (hostPortMatch?.groups?.['name'] ?? entry).replace(/^\[|\]$/g, '').replace(/^\*?\./, '');
  const port = hostPortMatch?.groups?.['port'];
  if (port !== undefined && port !== (url.port || (url.protocol === 'https:' ? '443' : '80'))) return false;
  return host === name || host.endsWith(`.${name}`);
};

const isInCidrRange = (host: string, cidr: string): boolean => {
  const [address = '', prefixLength = ''] = cidr.split('/');
  const family = isIP(address);
  if (family === 0 || isIP(host) !== family || !/^\d{1,3}$/.test(prefixLength)) return false;
  if (Number(prefixLength) > (family === 4 ? 32 : 128)) return false;
  const type = family === 4 ? 'ipv4' : 'ipv6';
  const network = new BlockList();
  network.addSubnet(address, Number(prefixLength), type);
  return network.check(host, type);
};
