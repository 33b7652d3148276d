import type { CredentialEnd } from '../../ports/auth.ts';
import type { Clock } from '../../ports/clock.ts';
import type { Http, HttpOptions } from '../../ports/http.ts';
import type { Ms, Result } from '../../util/units.ts';

/** All that a login may use of the job. */
export interface AuthDependencies {
  readonly http: Http;
  readonly clock: Pick<Clock, 'now'>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** null: it cannot be read. */
  readonly readFile: (path: string) => string | null;
  /** Each secret is masked before it is used. */
  readonly mask: (secrets: readonly string[]) => void;
}

export interface Request {
  readonly method: string;
  readonly url: string;
  readonly headers: HttpOptions['headers'];
  readonly body: string;
}

export interface Credentials {
  readonly authorize: (request: Request, now: Ms) => Request;
  /** From when they were asked for; Infinity: asking again gives the same. */
  readonly lastsMs: Ms;
  /** Where they end, and no others can be had. */
  readonly end?: Omit<CredentialEnd, 'where' | 'from'>;
}

/** The problem is a clause that says what to do. */
export type Obtained = Result<Credentials, string>;

/** What the three clouds hand out unless told otherwise. */
export const HOUR_MS: Ms = 3_600_000;

/** Login actions clear a variable by making it empty. */
export const variable = ({ environment }: AuthDependencies, name: string): string | null =>
  environment[name]?.trim() || null;

export const homeOf = (deps: AuthDependencies): string => variable(deps, 'HOME') ?? variable(deps, 'USERPROFILE') ?? '';

export interface Token {
  readonly token: string;
  readonly lastsMs: Ms;
}

export const bearer = ({ token, lastsMs }: Token): Credentials => ({
  authorize: (request) => ({ ...request, headers: [...request.headers, ['Authorization', `Bearer ${token}`]] }),
  lastsMs,
});
