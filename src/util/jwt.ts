import { type Fields, jsonFields } from './shape.ts';
import type { Ms } from './units.ts';

/**
 * Returns the claims of a JWT, or an empty object if the token is not a JWT. Verifying the signature is left to the
 * server.
 */
export const claimsOf = (token: string): Fields => {
  const payload = token.split('.')[1];
  if (payload === undefined) return {};
  return jsonFields(Buffer.from(payload, 'base64url').toString('utf8'));
};

/** Returns a JWT's `exp` claim in epoch milliseconds, or null if the token is not a JWT or has no expiry. */
export const tokenExpiresAt = (token: string): Ms | null => {
  const expirySeconds = claimsOf(token)['exp'];
  return typeof expirySeconds === 'number' && Number.isFinite(expirySeconds) ? expirySeconds * 1000 : null;
};
