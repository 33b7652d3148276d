import { type Finding, finding } from '../findings/finding.ts';
import { copiedKindOf, copyPermissions } from '../kube/objects/copied-kinds.ts';
import {
  DEPLOYMENT,
  groupOf,
  type ObjectRef,
  objectRef,
  type Permission,
  type ResourceKind,
} from '../kube/objects/objects.ts';
import { byNamespace, conditional, grantYaml, mergePermissions, tiersOf } from '../kube/objects/rbac.ts';
import type { AccessQuestion, Cluster } from '../ports/cluster.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { nearest } from '../util/nearest.ts';
import { fieldsOf, textOf } from '../util/shape.ts';
import type { Chosen } from './find-route.ts';
import { missingNamespace } from './validate-namespace.ts';

// Checks RBAC permissions, and prints the Role for missing ones.

/** Above a Role and its RoleBinding. */
const APPLY = 'Ask a cluster admin to apply this Role and RoleBinding:';
const APPLY_ALL = 'Ask a cluster admin to apply these Roles and RoleBindings:';

/** Resources; more are in the Role below. */
const MOST_NAMED = 3;

/** The denied verbs on one resource. */
type Missing = Permission & { readonly namespace: string };

/**
 * Checks all permissions at once with SelfSubjectAccessReview. Returns one finding, with a Role and RoleBinding for the
 * missing ones in each namespace. `isDenied`: a call was already denied, so missing conditional ones are enough.
 */
export const checkRbac = async (
  cluster: Cluster,
  permissions: readonly Permission[],
  namespace: string,
  signal: AbortSignal,
  { isDenied = false }: { readonly isDenied?: boolean } = {},
): Promise<readonly Finding[]> => {
  const placed = permissions.map((one) => ({ ...one, namespace: one.namespace ?? namespace }));
  const tiers = tiersOf(placed);
  const missing = await missingPermissions(cluster, tiers.required, namespace, signal);
  if (!('denied' in missing)) return [missing.problem];
  if (missing.denied.length === 0 && !isDenied) return [];
  const possible = await missingPermissions(cluster, tiers.conditional, namespace, signal);
  if (!('denied' in possible)) return [possible.problem];
  const named = missing.denied.length === 0 ? possible.denied : missing.denied;
  if (named.length === 0) return [];
  const user = await actorOf(cluster, signal);
  if (user === NOBODY) return [unknownCredentials(cluster)];
  const countIn = (one: string, all: readonly Permission[]): number =>
    countOf(all.filter((each) => each.namespace === one));
  const closed = byNamespace(missing.denied, namespace)
    .map(([one]) => one)
    .filter((one) => countIn(one, missing.denied) === countIn(one, tiers.required));
  const wrong = await Promise.all(closed.map((one) => wrongNamespace(cluster, one, user, signal)));
  const isRight = (one: Pick<Missing, 'namespace'>): boolean => (wrong[closed.indexOf(one.namespace)] ?? null) === null;
  // Credentials with no permissions in a namespace also lack the optional ones.
  const granted = [
    ...missing.denied,
    ...possible.denied.map((one) => ({ ...conditional(one, one.why), namespace: one.namespace })),
    ...placed.filter((one) => closed.includes(one.namespace)),
  ];
  const grant = named.some(isRight)
    ? [missingFinding(named.filter(isRight), granted.filter(isRight), namespace, user)]
    : [];
  const misnamed = wrong.filter((one) => one !== null);
  return isRight({ namespace }) ? [...grant, ...misnamed] : [...misnamed, ...grant];
};

const countOf = (denied: readonly Permission[]): number => denied.reduce((sum, { verbs }) => sum + verbs.length, 0);

/** Of these permissions, those verbs that are refused. */
export const missingPermissions = async (
  cluster: Cluster,
  permissions: readonly Permission[],
  namespace: string,
  signal: AbortSignal,
): Promise<{ readonly denied: readonly Missing[] } | { readonly problem: Finding }> => {
  const questions = permissions.flatMap((permission) =>
    permission.verbs.map((verb): AccessQuestion & { readonly permission: Permission } => ({
      permission,
      verb,
      group: permission.group,
      resource: permission.resource,
      namespace: permission.namespace ?? namespace,
      name: permission.name ?? null,
    })),
  );
  const answers = await cluster.can(questions, signal);
  if (answers.kind !== 'ok') {
    const problem = problemFinding(answers, 'SelfSubjectAccessReview', cluster.server);
    // Every API server has this kind.
    const advice = `No Kubernetes API server was found at ${cluster.server}. Check \`server\` in the kubeconfig, including its path.`;
    return { problem: answers.kind === 'missing' ? { ...problem, advice } : problem };
  }
  const refused = questions.filter((_, index) => answers.value[index] !== true);
  const denied = permissions.flatMap((permission): readonly Missing[] => {
    const verbs = refused.filter((question) => question.permission === permission).map(({ verb }) => verb);
    const { optional: _optional, ...needed } = permission;
    return verbs.length === 0 ? [] : [{ ...needed, verbs, namespace: permission.namespace ?? namespace }];
  });
  return { denied };
};

const unknownCredentials = ({ server }: Cluster): Finding =>
  finding(
    'rbac-anonymous',
    'kubeconfig',
    `${server} does not recognize these credentials and treats them as ${NOBODY}.`,
    'Check that the kubeconfig has a token or client certificate for this cluster.',
  );

/**
 * If everything is denied, the namespace may not exist, or be a typo for one that these credentials can use. null: the
 * name looks correct.
 */
const wrongNamespace = async (
  cluster: Cluster,
  namespace: string,
  user: string | null,
  signal: AbortSignal,
): Promise<Finding | null> => {
  const gone = await missingNamespace(cluster, namespace, signal);
  if (gone !== null) return gone;
  const home = /^system:serviceaccount:([^:]+):/.exec(user ?? '')?.[1];
  const near = nearest(
    namespace,
    [cluster.defaultNamespace, home ?? ''].filter((one) => one !== '' && one !== namespace),
  );
  if (near === null) return null;
  const question = {
    verb: 'get',
    group: groupOf(DEPLOYMENT),
    resource: DEPLOYMENT.plural,
    namespace: near,
    name: null,
  };
  const answer = await cluster.can([question], signal);
  if (answer.kind !== 'ok' || answer.value[0] !== true) return null;
  return finding(
    'rbac-wrong-namespace',
    `Namespace ${namespace}`,
    `These credentials have no RBAC permissions in namespace ${namespace}, but do have some in ${near}.`,
    `Did you mean "${near}"?`,
  );
};

const missingText = (denied: readonly Permission[]): string => {
  const names = denied.map(
    ({ resource, verbs, name }) => `${resource}${name === undefined ? '' : ` (${name})`}: ${verbs.join(', ')}`,
  );
  const more = names.length > MOST_NAMED ? `; and ${names.length - MOST_NAMED} more` : '';
  return `${names.slice(0, MOST_NAMED).join('; ')}${more}`;
};

const missingFinding = (
  denied: readonly Missing[],
  granted: readonly Permission[],
  namespace: string,
  user: string | null,
): Finding => {
  const places = byNamespace(denied, namespace);
  const grants = byNamespace(granted, namespace).map(([one, own]) => grantYaml(own, one, user));
  return finding(
    'rbac-missing',
    `Namespace ${places[0]?.[0] ?? namespace}`,
    places.map(([one, own]) => `Missing RBAC permissions in namespace ${one} on ${missingText(own)}.`).join(' '),
    `${grants.length === 1 ? APPLY : APPLY_ALL}\n${grants.join('---\n')}`,
  );
};

/** A permission with only `list` is for route discovery: see `permissions` of the port. */
const isForFinding = ({ verbs }: Permission): boolean => verbs.every((verb) => verb === 'list');

/**
 * The router's permissions on the kinds in `words`. `found`: whether the routes were discovered; named routes do not
 * need `list`.
 */
export const routePermissions = (
  { kinds, permissions }: TrafficRouter,
  words: readonly string[],
  found: boolean,
): readonly Permission[] =>
  permissions.filter((permission) => {
    const ofKinds = kinds.filter((kind) => kind.plural === permission.resource && groupOf(kind) === permission.group);
    if (ofKinds.length === 0) return true;
    const isChosen = ofKinds.some(({ aliases }) => aliases.some((alias) => words.includes(alias)));
    return isChosen && (found || !isForFinding(permission));
  });

/** The router's permissions for the routes that `route` names, each in its own namespace. */
export const namedRoutePermissions = (router: TrafficRouter, choice: Spec['route']): readonly Permission[] => {
  if (choice?.kind !== 'objects') return routePermissions(router, [], false);
  const ofAll = routePermissions(router, [], false);
  const byNamespace = Map.groupBy(choice.routes, ({ namespace }) => namespace);
  return [...byNamespace].flatMap(([namespace, routes]) =>
    routePermissions(
      router,
      routes.map(({ kind }) => kind),
      false,
    ).map((one) => (namespace === undefined || ofAll.includes(one) ? one : { ...one, namespace })),
  );
};

/** The permissions to create and delete preview routes of the rollout's kinds. */
export const previewPermissions = (
  { preview, match }: Pick<Spec, 'preview' | 'match'>,
  router: TrafficRouter,
  words: readonly string[],
): readonly Permission[] =>
  (match ?? preview) === undefined || router.preview === undefined
    ? []
    : routePermissions({ ...router, permissions: router.preview.permissions }, words, false);

interface LateInput {
  readonly spec: Pick<Spec, 'route' | 'preview' | 'match'>;
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

const AUTOSCALERS = ['HorizontalPodAutoscaler', 'ScaledObject'];

const permissionOn = (ref: ObjectRef, verbs: readonly string[], why: string): Permission => ({
  group: groupOf(ref),
  resource: ref.plural,
  verbs,
  why,
});

/** What is optional in the Role until something scales stable. */
const autoscalerPermissions = ({ autoscaler, companions }: Target): readonly Permission[] =>
  mergePermissions([
    ...(autoscaler === null
      ? []
      : [permissionOn(autoscaler.ref, ['get', 'patch'], "pin stable's autoscaler during the rollout")]),
    ...companions
      .filter(({ ref }) => AUTOSCALERS.includes(ref.kind))
      .map(({ ref }) =>
        permissionOn(ref, ['get', 'create', 'patch', 'delete'], "create and delete the canary's autoscaler"),
      ),
  ]);

/** The permissions for policies that are copied by default. */
const permissionsForCopies = ({ companions }: Target): readonly Permission[] =>
  copyPermissions([...new Set(companions.flatMap(({ ref }) => copiedKindOf(ref) ?? []))]);

/** The permissions for stable's autoscaler and for the canary's copies of policies. */
export const permissionsOfTarget = (target: Target): readonly Permission[] => [
  ...autoscalerPermissions(target),
  ...permissionsForCopies(target),
];

/** Checks the permissions that stable's autoscaler requires. Returns one finding, with a Role. */
export const checkAutoscalerRbac = async (
  cluster: Cluster,
  target: Target,
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  const { namespace, deployment } = target;
  const missing = await missingPermissions(cluster, autoscalerPermissions(target), namespace, signal);
  if (!('denied' in missing)) return [missing.problem];
  const [first] = missing.denied;
  if (first === undefined) return [];
  const names = missing.denied.map(({ verbs, resource }) => `${resource}: ${verbs.join(', ')}`).join('; ');
  return [
    finding(
      'rbac-autoscaler',
      first.resource,
      `Deployment ${namespace}/${deployment} has an autoscaler, which could scale stable down during the rollout. Missing RBAC permissions in namespace ${namespace} on ${names}.`,
      `${APPLY}\n${grantYaml(missing.denied, namespace, await actorOf(cluster, signal))}`,
    ),
  ];
};

/** Checks the permissions that depend on the target: those on a discovered route and on stable's autoscaler. */
export const checkLateRbac = async (
  { spec, cluster, namespace, signal }: LateInput,
  target: Target,
  permissions: readonly Permission[],
  { router, words }: Pick<Chosen, 'router' | 'words'>,
): Promise<{ readonly found: readonly Finding[]; readonly needed: readonly Permission[] }> => {
  const ofRoute = [
    ...(spec.route === null ? routePermissions(router, words, true) : []),
    ...previewPermissions(spec, router, words),
  ];
  const needed = [...permissions, ...ofRoute, ...permissionsOfTarget(target)];
  const found = await Promise.all([
    ofRoute.length === 0 ? [] : checkRbac(cluster, ofRoute, namespace, signal),
    checkAutoscalerRbac(cluster, target, signal),
  ]);
  return { found: found.flat(), needed };
};

const SELF_SUBJECT_REVIEW: ResourceKind = {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'SelfSubjectReview',
  plural: 'selfsubjectreviews',
};

/** RBAC's refusal: k8s.io/apiserver pkg/endpoints/handlers/responsewriters/errors.go, `forbiddenMessage`. */
const REFUSED = /(?:^|: |is forbidden: )User "([^"\\]+)" cannot /;

/** The API server's user name for unauthenticated requests. */
const NOBODY = 'system:anonymous';

/**
 * The authenticated user name, or null. The request persists nothing (kubernetes
 * pkg/registry/authentication/selfsubjectreview/rest.go), and a 403 response names the user too.
 */
const actorOf = async (cluster: Pick<Cluster, 'send'>, signal: AbortSignal): Promise<string | null> => {
  const { apiVersion, kind } = SELF_SUBJECT_REVIEW;
  const answer = await cluster.send(
    {
      verb: 'create',
      ref: objectRef(SELF_SUBJECT_REVIEW, '', ''),
      contentType: 'application/json',
      body: { apiVersion, kind },
    },
    { dryRun: true, signal },
  );
  if (answer.kind !== 'ok') return REFUSED.exec(answer.message)?.[1] ?? null;
  return textOf(fieldsOf(fieldsOf(answer.value['status'])['userInfo'])['username']);
};
