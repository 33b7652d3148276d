import type { Authenticate, CredentialEnd } from '../../ports/auth.ts';
import type { Http } from '../../ports/http.ts';
import type { AuthSpec } from '../../rollout/model/auth-spec.ts';
import { redactor } from '../../util/redact.ts';
import { awsAuth } from './aws.ts';
import { azureAuth } from './azure.ts';
import type { AuthDependencies, Obtained } from './credentials.ts';
import { googleAuth } from './google.ts';
import { noticingEnds } from './header-ends.ts';
import { loggedIn, type Redact } from './logged-in.ts';
import { renewing } from './renewing.ts';

export interface Authenticators {
  readonly logIn: Authenticate;
  /** For requests without a login. */
  readonly http: Http;
  /** Of all credentials that were used so far. */
  readonly credentialEnds: () => readonly CredentialEnd[];
}

/** So many secrets are hidden in pieces too; the others whole. */
const NEWEST = 16;
/** A shorter key, as emulators take it, may be a word of the data. */
const SHORTEST = 16;

const obtainerOf = (spec: AuthSpec, means: AuthDependencies): (() => Promise<Obtained>) => {
  if (spec.cloud === 'aws') return awsAuth(spec, means);
  return spec.cloud === 'google' ? () => googleAuth(spec, means) : () => azureAuth(spec, means);
};

export const createAuthenticators = (given: AuthDependencies): Authenticators => {
  const secrets = new Set<string>();
  const ends = new Map<string, CredentialEnd>();
  const mask = (all: readonly string[]): void => {
    const fresh = all.filter((one) => one !== '' && !secrets.has(one));
    for (const one of fresh) secrets.add(one);
    given.mask(fresh);
  };
  // Looking for pieces is dear: data may be megabytes, and a cloud that is down costs a new OIDC token every few seconds.
  const whole = (text: string): string =>
    [...secrets].reduce((rest, one) => (one.length < SHORTEST ? rest : rest.replaceAll(one, '***')), text);
  const redact: Redact = { whole, pieces: (text) => redactor([...secrets].slice(-NEWEST))(whole(text)) };
  const means = { ...given, mask };
  const logIn: Authenticate = (spec) => {
    const obtain = obtainerOf(spec, means);
    const noted = async (): Promise<Obtained> => {
      const got = await obtain();
      if (got.ok && got.value.end !== undefined)
        ends.set(spec.input, { ...got.value.end, where: spec.input, from: 'login' });
      return got;
    };
    return loggedIn(spec, means, renewing(noted, means.clock), redact);
  };
  return {
    logIn,
    http: noticingEnds(means, (end) => ends.set(end.where, end)),
    credentialEnds: () => [...ends.values()],
  };
};
