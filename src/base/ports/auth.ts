import type { AuthSpec } from '../model/auth-spec.ts';
import type { Ms } from '../util/units.ts';
import type { Http } from './http.ts';

/**
 * Creates an HTTP client that logs in on its first request and renews the credentials. A failed login is reported as
 * `unreachable`.
 */
export type Authenticate = (spec: AuthSpec) => Http;

/** The expiry of metrics provider credentials that cannot be refreshed. */
export interface CredentialExpiry {
  /** The name of the input that holds the credentials, or the host that they are sent to. */
  readonly inputOrHost: string;
  /** The expiry time, in milliseconds since the Unix epoch. */
  readonly expiresAt: Ms;
  /** False if the credentials do not state their expiry. `expiresAt` then assumes the usual lifetime for their type. */
  readonly isKnown: boolean;
  readonly origin: 'login' | 'header';
  readonly advice: string;
}
