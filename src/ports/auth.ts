import type { AuthSpec } from '../rollout/model/auth-spec.ts';
import type { Ms } from '../util/units.ts';
import type { Http } from './http.ts';

/** Requests with the credentials of a login, which are fetched at the first and renewed. A login that fails is `unreachable`. */
export type Authenticate = (spec: AuthSpec) => Http;

/** Credentials of a source that nobody can renew. */
export interface CredentialEnd {
  /** An input, or the host that they are sent to. */
  readonly where: string;
  /** Epoch ms. */
  readonly at: Ms;
  /** false: they do not tell, and `at` is what is usual for their kind. */
  readonly isKnown: boolean;
  readonly from: 'login' | 'header';
  readonly advice: string;
}
