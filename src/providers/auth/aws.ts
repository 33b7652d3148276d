import type { AwsAuth } from '../../rollout/model/auth-spec.ts';
import { awsDomains } from '../../util/aws-partitions.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import {
  type AuthDependencies,
  type Credentials,
  elementIn,
  fetchText,
  fileToken,
  formTo,
  HOUR_MS,
  homeOf,
  jobToken,
  jobTokenUrl,
  type Obtained,
  trustAdvice,
  variable,
} from './credentials.ts';
import { type AwsKeys, signed } from './sigv4.ts';

type RegionalAuth = AwsAuth & { readonly region: string };

/** Requests and answers: botocore/data/sts/2011-06-15. */
const VERSION = '2011-06-15';

/** As in the README of aws-actions/configure-aws-credentials at 014a5f9. */
const audienceOf = ({ audience, region }: RegionalAuth): string =>
  audience ?? (region.startsWith('cn-') ? 'sts.amazonaws.com.cn' : 'sts.amazonaws.com');

const stsOf = (auth: RegionalAuth, deps: AuthDependencies): string =>
  auth.endpoint ??
  variable(deps, 'AWS_ENDPOINT_URL_STS') ??
  variable(deps, 'AWS_ENDPOINT_URL') ??
  `https://sts.${auth.region}.${awsDomains(auth.region)[0]}`;

const signing = (auth: RegionalAuth, deps: AuthDependencies, keys: AwsKeys, lastsMs: Ms): Credentials => {
  deps.mask([keys.id, keys.secret, keys.session ?? '']);
  return { authorize: (request, now) => signed(request, keys, auth, now), lastsMs };
};

/** With the job's OIDC token, unless another is given. */
const assume = async (
  auth: RegionalAuth,
  deps: AuthDependencies,
  role: string,
  given?: Result<string, string>,
): Promise<Obtained> => {
  const token = given ?? (await jobToken(deps, audienceOf(auth)));
  if (!token.ok) return token;
  const request = formTo(stsOf(auth, deps), {
    Action: 'AssumeRoleWithWebIdentity',
    Version: VERSION,
    RoleArn: role,
    RoleSessionName: `canary-rollout-${variable(deps, 'GITHUB_RUN_ID') ?? 'job'}`,
    // Every role allows an hour.
    DurationSeconds: String(HOUR_MS / 1000),
    WebIdentityToken: token.value,
  });
  const answer = await fetchText(deps, request, trustAdvice('the role', token.value));
  if (!answer.ok) return answer;
  const [id, secret, session] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map((name) =>
    elementIn(answer.value, name),
  );
  return id && secret && session
    ? ok(signing(auth, deps, { id, secret, session }, HOUR_MS))
    : problem('STS returned no credentials');
};

/** The login action does not leave the role's name. A session's ARN has it, but for its path. */
const roleOf = async (auth: RegionalAuth, deps: AuthDependencies, keys: AwsKeys): Promise<string | null> => {
  const request = formTo(stsOf(auth, deps), { Action: 'GetCallerIdentity', Version: VERSION });
  const answer = await fetchText(deps, signed(request, keys, { ...auth, service: 'sts' }, deps.clock.now()), '');
  const arn = answer.ok ? elementIn(answer.value, 'Arn') : null;
  const [, partition, account, name] = /^arn:([a-z-]+):sts::(\d+):assumed-role\/([^/]+)\//.exec(arn ?? '') ?? [];
  return name === undefined ? null : `arn:${partition}:iam::${account}:role/${name}`;
};

const naming = ({ input }: RegionalAuth): string =>
  `set \`${input}: aws role=ARN\` and give the job \`permissions: id-token: write\``;

const endOf = (auth: RegionalAuth, deps: AuthDependencies, startedAt: Ms): NonNullable<Credentials['end']> => {
  const stated = auth.expiresAt ?? Date.parse(variable(deps, 'AWS_CREDENTIAL_EXPIRATION') ?? '');
  const advice = `${naming(auth)}, so that the credentials are refreshed`;
  return Number.isNaN(stated)
    ? { at: startedAt + HOUR_MS, isKnown: false, advice: `${advice}. Or set their expiry with \`expires=TIME\`` }
    : { at: stated, isKnown: true, advice };
};

const withoutKeys = async (auth: RegionalAuth, deps: AuthDependencies): Promise<Obtained> => {
  const [role, file] = [variable(deps, 'AWS_ROLE_ARN'), variable(deps, 'AWS_WEB_IDENTITY_TOKEN_FILE')];
  if (role === null)
    return problem(
      `the job has no AWS credentials, and instance metadata is never used. Run aws-actions/configure-aws-credentials first, or ${naming(auth)}`,
    );
  return assume(auth, deps, role, file === null ? undefined : fileToken(deps, file, 'AWS_WEB_IDENTITY_TOKEN_FILE'));
};

/** The role that is named; else that of the job's keys, where the job may take it again; else those keys. */
export const awsAuth = (spec: AwsAuth, deps: AuthDependencies): (() => Promise<Obtained>) => {
  const region = spec.region ?? variable(deps, 'AWS_REGION') ?? variable(deps, 'AWS_DEFAULT_REGION') ?? '';
  const auth = { ...spec, region };
  const startedAt = deps.clock.now();
  // Cached, because the credentials that revealed it expire.
  let { role } = spec;
  return async () => {
    if (!/^[a-z0-9-]+$/.test(region)) return problem('the region cannot be inferred from the URL. Add `region=REGION`');
    if (!URL.canParse(stsOf(auth, deps))) return problem('AWS_ENDPOINT_URL_STS or AWS_ENDPOINT_URL is not a valid URL');
    if (role !== null) return assume(auth, deps, role);
    const keys = keysOfJob(deps);
    if (keys === null) return withoutKeys(auth, deps);
    const given = signing(auth, deps, keys, Number.POSITIVE_INFINITY);
    if (keys.session === null) return ok(given);
    const found = spec.expiresAt === null && jobTokenUrl(deps) !== null ? await roleOf(auth, deps, keys) : null;
    const again = found === null ? null : await assume(auth, deps, found);
    if (again?.ok !== true) return ok({ ...given, end: endOf(auth, deps, startedAt) });
    role = found;
    return again;
  };
};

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

/**
 * The credentials that aws-actions/configure-aws-credentials exports (at bcd4089: src/helpers.ts, and src/index.ts for
 * a profile).
 */
const keysOfJob = (deps: AuthDependencies): AwsKeys | null => keysBy((name) => variable(deps, name)) ?? ofProfile(deps);
