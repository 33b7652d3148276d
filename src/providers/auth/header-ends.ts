import type { CredentialEnd } from '../../ports/auth.ts';
import type { Http, HttpOptions } from '../../ports/http.ts';
import { tokenExpiresAt } from '../../util/jwt.ts';
import { type AuthDependencies, HOUR_MS } from './credentials.ts';

const ADVICE =
  'give a token that lasts longer; at Amazon, Google and Azure give a login in place of the header, which is renewed';

/** Tells of each token in a header that ends: a JWT says when, and Google's access tokens are known by their first letters. */
export const noticingEnds = ({ http, clock }: AuthDependencies, tell: (end: CredentialEnd) => void): Http => {
  const startedAt = clock.now();
  const notice = (url: string, options: HttpOptions): HttpOptions => {
    const token = options.headers.find(([name]) => name.toLowerCase() === 'authorization')?.[1] ?? '';
    const told = tokenExpiresAt(token);
    const at = told ?? (/^bearer ya29\./i.test(token) ? startedAt + HOUR_MS : 0);
    // One that has ended is refused by the store, or the store does not mind.
    if (at > startedAt)
      tell({ where: URL.parse(url)?.host ?? '', at, isKnown: told !== null, from: 'header', advice: ADVICE });
    return options;
  };
  return {
    get: (url, options) => http.get(url, notice(url, options)),
    send: (method, url, body, options) => http.send(method, url, body, notice(url, options)),
  };
};
