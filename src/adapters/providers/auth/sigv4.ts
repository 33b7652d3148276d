import { createHash, createHmac } from 'node:crypto';
import type { Ms } from '../../../base/util/units.ts';
import type { AuthRequest } from './credentials.ts';

export interface AwsKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string | null;
}

export interface SigningScope {
  readonly region: string;
  readonly signingService: string;
}

type NameValuePair = readonly [name: string, value: string];

const ALGORITHM = 'AWS4-HMAC-SHA256';
/** AWS SigV4 signatures cover only these headers, because proxies may change any other header. */
const SIGNED_HEADER_NAME = /^(?:host|content-type|x-amz-.*)$/;

const computeSha256Hex = (text: string): string => createHash('sha256').update(text).digest('hex');
const computeHmacSha256 = (signingKey: Buffer, text: string): Buffer =>
  createHmac('sha256', signingKey).update(text).digest();

const encodeRfc3986 = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);

const compareStrings = (a: string, b: string): number => Number(a > b) - Number(a < b);
const sortNameValuePairs = (pairs: readonly NameValuePair[]): readonly NameValuePair[] =>
  pairs.toSorted((a, b) => compareStrings(a[0], b[0]) || compareStrings(a[1], b[1]));

/**
 * Signs a request with AWS Signature Version 4, as `SigV4Auth` in botocore/auth.py does for every service except S3.
 * The query string is sent exactly as signed, because a server could read `+` as either a space or a plus.
 */
export const signAwsRequest = (
  request: AuthRequest,
  keys: AwsKeys,
  { region, signingService }: SigningScope,
  now: Ms,
): AuthRequest => {
  const url = new URL(request.url);
  const pairs = sortNameValuePairs(
    [...url.searchParams].map(([name, value]): NameValuePair => [encodeRfc3986(name), encodeRfc3986(value)]),
  );
  const query = pairs.map((pair) => pair.join('=')).join('&');
  const time = new Date(now).toISOString().replace(/[-:]|\.\d+/g, '');
  const headers: NameValuePair[] = [...request.headers, ['X-Amz-Date', time]];
  if (keys.sessionToken !== null) headers.push(['X-Amz-Security-Token', keys.sessionToken]);
  // OpenSearch Serverless also requires the body's hash as a header.
  if (signingService === 'aoss') headers.push(['X-Amz-Content-Sha256', computeSha256Hex(request.body)]);
  const normalizedHeaders = headers.map(
    ([name, value]): NameValuePair => [name.toLowerCase(), value.trim().replace(/\s+/g, ' ')],
  );
  const signedHeaders = sortNameValuePairs(
    [...new Map([['host', url.host], ...normalizedHeaders])].filter(([name]) => SIGNED_HEADER_NAME.test(name)),
  );
  const signedHeaderNames = signedHeaders.map(([name]) => name).join(';');
  const path = url.pathname.split(/\/+/).map(encodeRfc3986).join('/');
  const canonicalRequest = [
    request.method,
    path,
    query,
    ...signedHeaders.map((pair) => pair.join(':')),
    '',
    signedHeaderNames,
    computeSha256Hex(request.body),
  ];
  const scope = [time.slice(0, 8), region, signingService, 'aws4_request'];
  const signingKey = scope.reduce<Buffer>(computeHmacSha256, Buffer.from(`AWS4${keys.secretAccessKey}`));
  const signature = computeHmacSha256(
    signingKey,
    [ALGORITHM, time, scope.join('/'), computeSha256Hex(canonicalRequest.join('\n'))].join('\n'),
  ).toString('hex');
  const authorization = `${ALGORITHM} Credential=${keys.accessKeyId}/${scope.join('/')}, SignedHeaders=${signedHeaderNames}, Signature=${signature}`;
  url.search = query;
  return { ...request, url: url.href, headers: [...headers, ['Authorization', authorization]] };
};
