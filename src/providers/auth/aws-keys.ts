import { type AuthDependencies, homeOf, variable } from './credentials.ts';
import type { AwsKeys } from './sigv4.ts';

const keysBy = (read: (name: string) => string | null): AwsKeys | null => {
  const [id, secret] = [read('AWS_ACCESS_KEY_ID'), read('AWS_SECRET_ACCESS_KEY')];
  return id === null || secret === null ? null : { id, secret, session: read('AWS_SESSION_TOKEN') };
};

/** Only one that the job names: a runner's own default profile is not the job's. */
const ofProfile = (deps: AuthDependencies): AwsKeys | null => {
  const profile = variable(deps, 'AWS_PROFILE');
  if (profile === null) return null;
  const text = deps.readFile(variable(deps, 'AWS_SHARED_CREDENTIALS_FILE') ?? `${homeOf(deps)}/.aws/credentials`);
  const section = text?.split(/^[ \t]*\[/m).find((one) => one.startsWith(`${profile}]`)) ?? '';
  return keysBy((name) => new RegExp(`^[ \\t]*${name}[ \\t]*=[ \\t]*(\\S+)`, 'im').exec(section)?.[1] ?? null);
};

/** What aws-actions/configure-aws-credentials leaves (at bcd4089: src/helpers.ts, and src/index.ts for a profile). */
export const keysOfJob = (deps: AuthDependencies): AwsKeys | null =>
  keysBy((name) => variable(deps, name)) ?? ofProfile(deps);
