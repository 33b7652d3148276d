import { createHash, createHmac } from 'node:crypto';
import type { Ms } from '../../util/units.ts';
import type { Request } from './credentials.ts';

export interface AwsKeys {
  readonly id: string;
  readonly secret: string;
  readonly session: string | null;
}

export interface Scope {
  readonly region: string;
  readonly service: string;
}

type Pair = readonly [name: string, value: string];

const ALGORITHM = 'AWS4-HMAC-SHA256';
/** Proxies on the way may change any other. */
const SIGNED = /^(?:host|content-type|x-amz-.*)$/;

const hash = (text: string): string => createHash('sha256').update(text).digest('hex');
const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();

const encoded = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);

const compare = (one: string, other: string): number => Number(one > other) - Number(one < other);
const inOrder = (pairs: readonly Pair[]): readonly Pair[] =>
  pairs.toSorted((one, other) => compare(one[0], other[0]) || compare(one[1], other[1]));

/**
 * Signature Version 4 for every service but S3, as `SigV4Auth` in botocore/auth.py has it. The query is sent as it is
 * signed: a `+` could be read as a space or as itself.
 */
export const signed = (request: Request, keys: AwsKeys, { region, service }: Scope, now: Ms): Request => {
  const url = new URL(request.url);
  const pairs = inOrder([...url.searchParams].map(([name, value]): Pair => [encoded(name), encoded(value)]));
  const query = pairs.map((pair) => pair.join('=')).join('&');
  const time = new Date(now).toISOString().replace(/[-:]|\.\d+/g, '');
  const headers: Pair[] = [...request.headers, ['X-Amz-Date', time]];
  if (keys.session !== null) headers.push(['X-Amz-Security-Token', keys.session]);
  // OpenSearch Serverless wants the hash as a header too.
  if (service === 'aoss') headers.push(['X-Amz-Content-Sha256', hash(request.body)]);
  const plain = headers.map(([name, value]): Pair => [name.toLowerCase(), value.trim().replace(/\s+/g, ' ')]);
  const covered = inOrder([...new Map([['host', url.host], ...plain])].filter(([name]) => SIGNED.test(name)));
  const names = covered.map(([name]) => name).join(';');
  const path = url.pathname.split(/\/+/).map(encoded).join('/');
  const canonical = [
    request.method,
    path,
    query,
    ...covered.map((pair) => pair.join(':')),
    '',
    names,
    hash(request.body),
  ];
  const scope = [time.slice(0, 8), region, service, 'aws4_request'];
  const key = scope.reduce<Buffer>(hmac, Buffer.from(`AWS4${keys.secret}`));
  const signature = hmac(key, [ALGORITHM, time, scope.join('/'), hash(canonical.join('\n'))].join('\n')).toString(
    'hex',
  );
  const proof = `${ALGORITHM} Credential=${keys.id}/${scope.join('/')}, SignedHeaders=${names}, Signature=${signature}`;
  url.search = query;
  return { ...request, url: url.href, headers: [...headers, ['Authorization', proof]] };
};
