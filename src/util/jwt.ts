import { type Fields, jsonFields } from './shape.ts';
import type { Ms } from './units.ts';

/** What a JWT says; nothing when the token is none. The signature is the server's concern. */
export const claimsOf = (token: string): Fields => {
  const claims = token.split('.')[1];
  if (claims === undefined) return {};
  return jsonFields(Buffer.from(claims, 'base64url').toString('utf8'));
};

/** `exp` of a JWT, epoch ms; null when the token is none or names no end. */
export const tokenExpiresAt = (token: string): Ms | null => {
  const end = claimsOf(token)['exp'];
  return typeof end === 'number' && Number.isFinite(end) ? end * 1000 : null;
};
