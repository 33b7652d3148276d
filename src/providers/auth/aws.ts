import type { AwsAuth } from '../../rollout/model/auth-spec.ts';
import { awsDomains } from '../../util/aws-partitions.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { keysOfJob } from './aws-keys.ts';
import { type AuthDependencies, type Credentials, HOUR_MS, type Obtained, variable } from './credentials.ts';
import { ask, elementIn, fileToken, formTo, jobToken, jobTokenUrl, trustAdvice } from './exchange.ts';
import { type AwsKeys, signed } from './sigv4.ts';

type Login = AwsAuth & { readonly region: string };

/** Requests and answers: botocore/data/sts/2011-06-15. */
const VERSION = '2011-06-15';

/** As in the README of aws-actions/configure-aws-credentials at 014a5f9. */
const audienceOf = ({ audience, region }: Login): string =>
  audience ?? (region.startsWith('cn-') ? 'sts.amazonaws.com.cn' : 'sts.amazonaws.com');

const stsOf = (login: Login, means: AuthDependencies): string =>
  login.endpoint ??
  variable(means, 'AWS_ENDPOINT_URL_STS') ??
  variable(means, 'AWS_ENDPOINT_URL') ??
  `https://sts.${login.region}.${awsDomains(login.region)[0]}`;

const signing = (login: Login, means: AuthDependencies, keys: AwsKeys, lastsMs: Ms): Credentials => {
  means.mask([keys.id, keys.secret, keys.session ?? '']);
  return { authorize: (request, now) => signed(request, keys, login, now), lastsMs };
};

/** With the job's OIDC token, unless another is given. */
const assume = async (
  login: Login,
  means: AuthDependencies,
  role: string,
  given?: Result<string, string>,
): Promise<Obtained> => {
  const token = given ?? (await jobToken(means, audienceOf(login)));
  if (!token.ok) return token;
  const request = formTo(stsOf(login, means), {
    Action: 'AssumeRoleWithWebIdentity',
    Version: VERSION,
    RoleArn: role,
    RoleSessionName: `canary-rollout-${variable(means, 'GITHUB_RUN_ID') ?? 'job'}`,
    // Every role allows an hour.
    DurationSeconds: String(HOUR_MS / 1000),
    WebIdentityToken: token.value,
  });
  const answer = await ask(means, request, trustAdvice('the role', token.value));
  if (!answer.ok) return answer;
  const [id, secret, session] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map((name) =>
    elementIn(answer.value, name),
  );
  return id && secret && session
    ? ok(signing(login, means, { id, secret, session }, HOUR_MS))
    : problem('STS answered without keys');
};

/** The login action does not leave the role's name. A session's ARN has it, but for its path. */
const roleOf = async (login: Login, means: AuthDependencies, keys: AwsKeys): Promise<string | null> => {
  const request = formTo(stsOf(login, means), { Action: 'GetCallerIdentity', Version: VERSION });
  const answer = await ask(means, signed(request, keys, { ...login, service: 'sts' }, means.clock.now()), '');
  const arn = answer.ok ? elementIn(answer.value, 'Arn') : null;
  const [, partition, account, name] = /^arn:([a-z-]+):sts::(\d+):assumed-role\/([^/]+)\//.exec(arn ?? '') ?? [];
  return name === undefined ? null : `arn:${partition}:iam::${account}:role/${name}`;
};

const naming = ({ input }: Login): string =>
  `write \`${input}: aws role=ARN\` and give the job \`permissions: id-token: write\``;

const endOf = (login: Login, means: AuthDependencies, startedAt: Ms): NonNullable<Credentials['end']> => {
  const told = login.expiresAt ?? Date.parse(variable(means, 'AWS_CREDENTIAL_EXPIRATION') ?? '');
  const advice = `${naming(login)}: then they are renewed`;
  return Number.isNaN(told)
    ? { at: startedAt + HOUR_MS, isKnown: false, advice: `${advice}. Or say when they end, by \`expires=TIME\`` }
    : { at: told, isKnown: true, advice };
};

const withoutKeys = async (login: Login, means: AuthDependencies): Promise<Obtained> => {
  const [role, file] = [variable(means, 'AWS_ROLE_ARN'), variable(means, 'AWS_WEB_IDENTITY_TOKEN_FILE')];
  if (role === null)
    return problem(
      `the job has no keys, and those of its machine are never asked for; ${naming(login)}, or run aws-actions/configure-aws-credentials before`,
    );
  return assume(login, means, role, file === null ? undefined : fileToken(means, file, 'AWS_WEB_IDENTITY_TOKEN_FILE'));
};

/** The role that is named; else that of the job's keys, where the job may take it again; else those keys. */
export const awsAuth = (spec: AwsAuth, means: AuthDependencies): (() => Promise<Obtained>) => {
  const region = spec.region ?? variable(means, 'AWS_REGION') ?? variable(means, 'AWS_DEFAULT_REGION') ?? '';
  const login = { ...spec, region };
  const startedAt = means.clock.now();
  // Kept, because the keys that told it end.
  let { role } = spec;
  return async () => {
    if (!/^[a-z0-9-]+$/.test(region)) return problem('the address does not tell its region; add `region=REGION`');
    if (!URL.canParse(stsOf(login, means))) return problem('AWS_ENDPOINT_URL_STS or AWS_ENDPOINT_URL is no URL');
    if (role !== null) return assume(login, means, role);
    const keys = keysOfJob(means);
    if (keys === null) return withoutKeys(login, means);
    const given = signing(login, means, keys, Number.POSITIVE_INFINITY);
    if (keys.session === null) return ok(given);
    const found = spec.expiresAt === null && jobTokenUrl(means) !== null ? await roleOf(login, means, keys) : null;
    const again = found === null ? null : await assume(login, means, found);
    if (again?.ok !== true) return ok({ ...given, end: endOf(login, means, startedAt) });
    role = found;
    return again;
  };
};
