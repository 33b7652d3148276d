import type { AwsAuth } from '../../../base/model/auth-spec.ts';
import { getAwsEndpointDomains } from '../../../base/util/aws-partitions.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import {
  type AuthDependencies,
  buildFormPostRequest,
  buildOidcTrustPolicyAdvice,
  type CloudCredentials,
  fetchJobOidcToken,
  fetchLoginResponseBody,
  findXmlElementText,
  getHomeDirectory,
  getJobOidcTokenUrl,
  HOUR_MS,
  type LoginResult,
  readEnvVariable,
  readOidcTokenFile,
} from './credentials.ts';
import { type AwsKeys, signAwsRequest } from './sigv4.ts';

type RegionalAuth = AwsAuth & { readonly region: string };

/** The AWS STS API version. Its requests and responses are defined in botocore/data/sts/2011-06-15. */
const STS_API_VERSION = '2011-06-15';

/** The default OIDC audiences follow the README of aws-actions/configure-aws-credentials at 014a5f9. */
const getAwsOidcAudience = ({ audience, region }: RegionalAuth): string =>
  audience ?? (region.startsWith('cn-') ? 'sts.amazonaws.com.cn' : 'sts.amazonaws.com');

const getStsEndpoint = (auth: RegionalAuth, deps: AuthDependencies): string =>
  auth.tokenServiceOrigin ??
  readEnvVariable(deps, 'AWS_ENDPOINT_URL_STS') ??
  readEnvVariable(deps, 'AWS_ENDPOINT_URL') ??
  `https://sts.${auth.region}.${getAwsEndpointDomains(auth.region)[0]}`;

const createSigV4Credentials = (
  auth: RegionalAuth,
  deps: AuthDependencies,
  keys: AwsKeys,
  lifetimeMs: Ms,
): CloudCredentials => {
  deps.maskSecrets([keys.accessKeyId, keys.secretAccessKey, keys.sessionToken ?? '']);
  return { authorize: (request, now) => signAwsRequest(request, keys, auth, now), lifetimeMs };
};

/** Assumes an IAM role with the job's OIDC token, unless another token is provided. */
const assumeRoleWithWebIdentity = async (
  auth: RegionalAuth,
  deps: AuthDependencies,
  role: string,
  providedToken?: Result<string, string>,
): Promise<LoginResult> => {
  const token = providedToken ?? (await fetchJobOidcToken(deps, getAwsOidcAudience(auth)));
  if (!token.ok) return token;
  const request = buildFormPostRequest(getStsEndpoint(auth, deps), {
    Action: 'AssumeRoleWithWebIdentity',
    Version: STS_API_VERSION,
    RoleArn: role,
    RoleSessionName: `canary-rollout-${readEnvVariable(deps, 'GITHUB_RUN_ID') ?? 'job'}`,
    // Every IAM role allows a session of at least one hour.
    DurationSeconds: String(HOUR_MS / 1000),
    WebIdentityToken: token.value,
  });
  const response = await fetchLoginResponseBody(deps, request, buildOidcTrustPolicyAdvice('the role', token.value));
  if (!response.ok) return response;
  const [accessKeyId, secretAccessKey, sessionToken] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map((name) =>
    findXmlElementText(response.value, name),
  );
  return accessKeyId && secretAccessKey && sessionToken
    ? ok(createSigV4Credentials(auth, deps, { accessKeyId, secretAccessKey, sessionToken }, HOUR_MS))
    : problem('STS returned no credentials');
};

/**
 * Finds the ARN of the IAM role behind the job's AWS keys. aws-actions/configure-aws-credentials does not export the
 * role, so it is derived from the session's ARN. The session's ARN lacks the role's path, so the result does too.
 */
const fetchAssumedRoleArn = async (
  auth: RegionalAuth,
  deps: AuthDependencies,
  keys: AwsKeys,
): Promise<string | null> => {
  const request = buildFormPostRequest(getStsEndpoint(auth, deps), {
    Action: 'GetCallerIdentity',
    Version: STS_API_VERSION,
  });
  const response = await fetchLoginResponseBody(
    deps,
    signAwsRequest(request, keys, { ...auth, signingService: 'sts' }, deps.clock.now()),
    '',
  );
  const arn = response.ok ? findXmlElementText(response.value, 'Arn') : null;
  const [, partition, account, name] = /^arn:([a-z-]+):sts::(\d+):assumed-role\/([^/]+)\//.exec(arn ?? '') ?? [];
  return name === undefined ? null : `arn:${partition}:iam::${account}:role/${name}`;
};

const buildConfigureIamRoleAdvice = ({ inputName }: RegionalAuth): string =>
  `set \`${inputName}: aws role=ARN\` and give the job \`permissions: id-token: write\``;

const estimateCredentialExpiry = (
  auth: RegionalAuth,
  deps: AuthDependencies,
  startedAt: Ms,
): NonNullable<CloudCredentials['expiry']> => {
  const statedExpiry = auth.expiresAt ?? Date.parse(readEnvVariable(deps, 'AWS_CREDENTIAL_EXPIRATION') ?? '');
  const advice = `${buildConfigureIamRoleAdvice(auth)}, so that the credentials are refreshed`;
  return Number.isNaN(statedExpiry)
    ? { expiresAt: startedAt + HOUR_MS, isKnown: false, advice: `${advice}. Or set their expiry with \`expires=TIME\`` }
    : { expiresAt: statedExpiry, isKnown: true, advice };
};

const assumeRoleFromEnvironment = async (auth: RegionalAuth, deps: AuthDependencies): Promise<LoginResult> => {
  const [role, file] = [readEnvVariable(deps, 'AWS_ROLE_ARN'), readEnvVariable(deps, 'AWS_WEB_IDENTITY_TOKEN_FILE')];
  if (role === null)
    return problem(
      `the run has no AWS credentials, and instance metadata is never used. Run aws-actions/configure-aws-credentials first, or ${buildConfigureIamRoleAdvice(auth)}`,
    );
  return assumeRoleWithWebIdentity(
    auth,
    deps,
    role,
    file === null ? undefined : readOidcTokenFile(deps, file, 'AWS_WEB_IDENTITY_TOKEN_FILE'),
  );
};

/**
 * Creates the function that logs in to AWS with the configured IAM role. If no role is configured, it re-assumes the
 * role behind the job's AWS keys. If the job may not do that, it uses those keys as they are.
 */
export const createAwsLogin = (spec: AwsAuth, deps: AuthDependencies): (() => Promise<LoginResult>) => {
  const region =
    spec.region ?? readEnvVariable(deps, 'AWS_REGION') ?? readEnvVariable(deps, 'AWS_DEFAULT_REGION') ?? '';
  const auth = { ...spec, region };
  const startedAt = deps.clock.now();
  // An IAM role that was discovered from the job's AWS keys is remembered for later logins. Those keys expire, after
  // which the role could not be looked up again.
  let { roleArn } = spec;
  return async () => {
    if (!/^[a-z0-9-]+$/.test(region)) return problem('the region cannot be inferred from the URL. Add `region=REGION`');
    if (!URL.canParse(getStsEndpoint(auth, deps)))
      return problem('AWS_ENDPOINT_URL_STS or AWS_ENDPOINT_URL is not a valid URL');
    if (roleArn !== null) return assumeRoleWithWebIdentity(auth, deps, roleArn);
    const keys = findJobAwsKeys(deps);
    if (keys === null) return assumeRoleFromEnvironment(auth, deps);
    const jobCredentials = createSigV4Credentials(auth, deps, keys, Number.POSITIVE_INFINITY);
    if (keys.sessionToken === null) return ok(jobCredentials);

    const canAssumeRoleAgain = spec.expiresAt === null && getJobOidcTokenUrl(deps) !== null;
    const sessionRole = canAssumeRoleAgain ? await fetchAssumedRoleArn(auth, deps, keys) : null;
    if (sessionRole !== null) {
      const assumedCredentials = await assumeRoleWithWebIdentity(auth, deps, sessionRole);
      if (assumedCredentials.ok) {
        roleArn = sessionRole;
        return assumedCredentials;
      }
    }
    return ok({ ...jobCredentials, expiry: estimateCredentialExpiry(auth, deps, startedAt) });
  };
};

const readAwsKeys = (readSetting: (name: string) => string | null): AwsKeys | null => {
  const [accessKeyId, secretAccessKey] = [readSetting('AWS_ACCESS_KEY_ID'), readSetting('AWS_SECRET_ACCESS_KEY')];
  return accessKeyId === null || secretAccessKey === null
    ? null
    : { accessKeyId, secretAccessKey, sessionToken: readSetting('AWS_SESSION_TOKEN') };
};

/** Reads only the profile that `AWS_PROFILE` names, because a runner's default profile does not belong to the job. */
const readKeysFromAwsProfile = (deps: AuthDependencies): AwsKeys | null => {
  const profile = readEnvVariable(deps, 'AWS_PROFILE');
  if (profile === null) return null;
  const text = deps.readFile(
    readEnvVariable(deps, 'AWS_SHARED_CREDENTIALS_FILE') ?? `${getHomeDirectory(deps)}/.aws/credentials`,
  );
  const section = text?.split(/^[ \t]*\[/m).find((candidate) => candidate.startsWith(`${profile}]`)) ?? '';
  return readAwsKeys((name) => new RegExp(`^[ \\t]*${name}[ \\t]*=[ \\t]*(\\S+)`, 'im').exec(section)?.[1] ?? null);
};

/**
 * Reads the credentials that aws-actions/configure-aws-credentials exports (at bcd4089: src/helpers.ts, and
 * src/index.ts for a profile).
 */
const findJobAwsKeys = (deps: AuthDependencies): AwsKeys | null =>
  readAwsKeys((name) => readEnvVariable(deps, name)) ?? readKeysFromAwsProfile(deps);
