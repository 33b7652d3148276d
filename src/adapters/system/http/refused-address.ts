import { lookup as resolve } from 'node:dns';
import { BlockList, isIP, type LookupFunction } from 'node:net';

/**
 * Lists the cloud metadata addresses, which serve the machine's credentials. A query URL must never reach them, under
 * any hostname. The list covers link-local addresses (AWS, Azure, Google), AWS over IPv6, Alibaba, Azure's WireServer
 * and Oracle Cloud Classic.
 */
const buildMetadataBlockList = (): BlockList => {
  const list = new BlockList();
  list.addSubnet('169.254.0.0', 16, 'ipv4');
  list.addSubnet('fe80::', 10, 'ipv6');
  list.addAddress('fd00:ec2::254', 'ipv6');
  list.addAddress('100.100.100.200', 'ipv4');
  list.addAddress('168.63.129.16', 'ipv4');
  list.addAddress('192.0.0.192', 'ipv4');
  // On a network with NAT64, this IPv6 prefix also reaches the IPv4 link-local range (169.254.0.0/16).
  list.addSubnet('64:ff9b::a9fe:0', 112, 'ipv6');
  return list;
};

const METADATA_ADDRESSES = buildMetadataBlockList();

/**
 * These hostnames always refer to a metadata service. They are blocked by name, because a proxy does its own DNS
 * lookup.
 */
const METADATA_HOSTNAMES: ReadonlySet<string> = new Set(['metadata.google.internal', 'metadata.goog', 'metadata']);

/** True for a link-local or cloud metadata address. An IPv4-mapped IPv6 address counts as IPv4. */
export const isBlockedIpAddress = (address: string): boolean => {
  const family = isIP(address);
  return family !== 0 && METADATA_ADDRESSES.check(address.replace(/%.*$/, ''), family === 4 ? 'ipv4' : 'ipv6');
};

/** True if a URL's host is a known metadata hostname or a blocked IP address. Makes no DNS lookup. */
export const isBlockedHost = (hostname: string): boolean => {
  const host = hostname
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '')
    .toLowerCase();
  return METADATA_HOSTNAMES.has(host) || isBlockedIpAddress(host);
};

export const BLOCKED_ADDRESS_ERROR_CODE = 'ERR_REFUSED_ADDRESS';

export class RefusedAddressError extends Error {
  /** The error is recognised by this code, which survives when node-fetch wraps the error in its own. */
  readonly code = BLOCKED_ADDRESS_ERROR_CODE;
  constructor(host: string) {
    super(`${host} is a link-local or cloud metadata address, which is blocked`);
    this.name = 'RefusedAddressError';
  }
}

/**
 * Wraps a DNS lookup so that it fails if the name resolves to a blocked address. A hostname therefore cannot hide a
 * metadata address.
 */
export const withMetadataAddressCheck =
  (lookup: LookupFunction = resolve): LookupFunction =>
  (hostname, options, callback) => {
    lookup(hostname, options, (error, address, family) => {
      const addresses = typeof address === 'string' ? [address] : (address ?? []).map((entry) => entry.address);
      if (error === null && addresses.some(isBlockedIpAddress))
        callback(new RefusedAddressError(hostname), address, family);
      else callback(error, address, family);
    });
  };
