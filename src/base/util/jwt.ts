import { parseJsonObject, type UnknownRecord } from './shape.ts';
import type { Ms } from './units.ts';

/**
 * Returns the claims of a JWT, or an empty object if the token is not a JWT. Verifying the signature is left to the
 * server.
 */
export const readJwtClaims = (token: string): UnknownRecord => {
  const payload = token.split('.')[1];
  if (payload === undefined) return {};
  return parseJsonObject(Buffer.from(payload, 'base64url').toString('utf8'));
};

/** Returns a JWT's `exp` claim in epoch milliseconds, or null if the token is not a JWT or has no expiry. */
export const readJwtExpiry = (token: string): Ms | null => {
  const expirySeconds = readJwtClaims(token)['exp'];
  return typeof expirySeconds === 'number' && Number.isFinite(expirySeconds) ? expirySeconds * 1000 : null;
};
