import { type ActionRun, type Inputs, tailOf } from '../harness/action.ts';
import { auditOf, writesOf } from '../harness/audit.ts';
import {
  type Case,
  claimNoneLost,
  claimPromoted,
  claimRestored,
  claimStatus,
  openCase,
  runAction,
} from '../harness/case.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { grant, optionalIn, quickStartAccount, type Right, rightsIn } from '../harness/roles.ts';
import { type Context, identityOf, releaseInputs } from '../harness/shop.ts';
import { someOf } from '../harness/some-of.ts';
import type { Suite } from '../harness/suite.ts';

const NAMESPACE = 'rights';
/** The number of permissions that the short form removes, one at a time. The seed decides which ones. */
const SHORT_FORM_PERMISSION_COUNT = 8;
const formatServiceAccountUser = (account: string): string => `system:serviceaccount:${NAMESPACE}:${account}`;

const expectRejectedWithoutPermission = async (
  context: Context,
  inputs: Inputs,
  permissions: readonly Right[],
  missing: Right,
): Promise<void> => {
  const { verb, resource } = missing;
  const account = `without-${verb}-${resource.replaceAll('/', '-')}`;
  const kubeconfig = await grant(
    context,
    NAMESPACE,
    account,
    permissions.filter((permission) => permission !== missing),
  );
  const run: ActionRun = await runAction(context, { ...inputs, kubeconfig });
  const reason = run.outputs['reason'] ?? '';
  // Route discovery reports a denied `list` in different words.
  const isPermissionNamed =
    [`${resource}: ${verb}`, `${verb} ${resource}`].some((text) => reason.includes(text)) && reason.includes(NAMESPACE);
  const writes = writesOf(auditOf(context.stack.auditLog, formatServiceAccountUser(account))).map(
    (write) => `${write.verb} ${write.uri}`,
  );
  const ended = `${run.outputs['status']}, ${run.outputs['reason-code']}`;
  const holds = ended === 'rejected, forbidden' && run.exitCode === 1 && isPermissionNamed && writes.length === 0;
  const measured = holds
    ? `${ended}: ${run.outputs['reason']}`
    : { ended, named: isPermissionNamed, writes, reason: run.outputs['reason'], log: tailOf(run) };
  context.claims.claim(`without ${verb} ${resource} nothing is touched and the right is named`, holds, measured);
};

const expectPromotedWithPlannedRole = async (
  context: Context,
  opened: Case,
  inputs: Inputs,
  permissions: readonly Right[],
): Promise<void> => {
  const account = 'least';
  const run = await runAction(context, {
    ...inputs,
    kubeconfig: await grant(context, NAMESPACE, account, permissions),
  });
  claimStatus(context, run, 'promoted', 'completed', 0);
  const forbiddenRequests = auditOf(context.stack.auditLog, formatServiceAccountUser(account)).filter(
    ({ status }) => status === 403,
  );
  const texts = forbiddenRequests.map(({ verb, uri }) => `${verb} ${uri}`);
  context.claims.claim(
    'nothing that it asks for is refused',
    texts.length === 0,
    texts.length === 0 ? 'nothing' : texts,
  );
  await claimPromoted(context, opened, 'checkout', inputs['image'] ?? '');
};

/** Releases with the permissions of a user who only followed the README's quick start. */
const expectPromotedWithQuickStartRole = async (context: Context, opened: Case, inputs: Inputs): Promise<void> => {
  const kubeconfig = await quickStartAccount(context, NAMESPACE);
  const image = imageOf('checkout', '3.0');
  const run = await runAction(context, { ...inputs, image, kubeconfig });
  claimStatus(context, run, 'promoted', 'completed', 0);
  await claimPromoted(context, opened, 'checkout', image);
};

const HPA_AND_NETWORK_POLICY = [
  {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'checkout', namespace: NAMESPACE },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
      minReplicas: 2,
      maxReplicas: 6,
    },
  },
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'checkout', namespace: NAMESPACE },
    spec: { podSelector: { matchLabels: { app: 'checkout' } }, ingress: [{}] },
  },
];

/**
 * Starts with a ServiceAccount without permissions, a route to discover, an HPA, a NetworkPolicy and Prometheus in
 * another namespace. Applying the RBAC from the first rejection must be enough.
 */
const expectPrintedRbacSufficesAtOnce = async (context: Context, opened: Case, baseInputs: Inputs): Promise<void> => {
  const { stack, claims } = context;
  await stack.kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: HPA_AND_NETWORK_POLICY }),
  );
  const image = imageOf('checkout', '4.0');
  const kubeconfig = await identityOf(context, NAMESPACE, 'newcomer');
  const inputs = { ...baseInputs, image, kubeconfig, prometheus: 'service://monitoring/prometheus:9090' };
  const rejectedRun = await runAction(context, inputs);
  claimStatus(context, rejectedRun, 'rejected', 'forbidden', 1);
  const blocks = [...rejectedRun.summary.matchAll(/```yaml\n([\s\S]*?)```/g)].map(([, block = '']) => block);
  claims.claim(
    'the rejection prints one YAML block',
    blocks.length === 1,
    `${rightsIn(rejectedRun.summary).length} permissions`,
  );
  await stack.kubectl(['apply', '-f', '-'], blocks.join(''));
  claimStatus(context, await runAction(context, inputs), 'promoted', 'completed', 0);
  await claimPromoted(context, opened, 'checkout', image);
  const created = writesOf(auditOf(stack.auditLog, formatServiceAccountUser('newcomer'))).flatMap(
    ({ verb, resource }) => (verb === 'create' ? [resource] : []),
  );
  const isCopied = ['networkpolicies', 'horizontalpodautoscalers'].every((resource) => created.includes(resource));
  claims.claim(
    'after one round, the canary gets its NetworkPolicy and HPA',
    isCopied,
    [...new Set(created)].join(', '),
  );
};

/** Prints the permissions that the Role grants but that this release did not use. */
const reportUnusedPermissions = (context: Context, permissions: readonly Right[]): void => {
  const used = new Set(
    auditOf(context.stack.auditLog, formatServiceAccountUser('least')).map(
      ({ verb, resource, subresource }) => `${verb} ${subresource ? `${resource}/${subresource}` : resource}`,
    ),
  );
  const unused = permissions
    .map(({ verb, resource }) => `${verb} ${resource}`)
    .filter((permission) => !used.has(permission));
  context.claims.note('rights that this release did not use', unused.join(', ') || 'none');
};

export const rights: Suite = {
  name: 'rights',
  title: 'the Role that plan prints is enough, and each of its rights is checked before any write',
  alone: false,
  run: async (context) => {
    const route = httpRoute(NAMESPACE, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
    const app = deployment({ namespace: NAMESPACE, name: 'checkout', version: '1.0' });
    const opened = await openCase(context, {
      namespace: NAMESPACE,
      objects: [app, service(NAMESPACE, 'checkout'), route],
      rps: 50,
    });
    const inputs = { ...releaseInputs(opened.shop, imageOf('checkout', '2.0'), 'checkout'), weights: '50' };
    const plan = await runAction(context, { ...inputs, command: 'plan' });
    claimStatus(context, plan, 'planned', 'planned', 0);
    const planWrites = writesOf(auditOf(context.stack.auditLog, opened.shop.user));
    context.claims.claim(
      'plan writes nothing',
      planWrites.length === 0,
      planWrites.map(({ verb, uri }) => `${verb} ${uri}`),
    );
    const printedPermissions = rightsIn(`${plan.summary}\n${plan.log}`);
    context.claims.claim('plan prints the Role', printedPermissions.length > 0, `${printedPermissions.length} rights`);

    const optional = optionalIn(`${plan.summary}\n${plan.log}`);
    const requiredPermissions = printedPermissions.filter(
      ({ verb, resource, group }) => !optional.includes(`${verb} ${resource}.${group}`),
    );
    const permissionsToDrop = context.full
      ? requiredPermissions
      : someOf(requiredPermissions, SHORT_FORM_PERMISSION_COUNT, 'rights', context.seed);
    for (const missing of permissionsToDrop)
      await expectRejectedWithoutPermission(context, inputs, printedPermissions, missing);
    await claimRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
    await expectPromotedWithPlannedRole(context, opened, inputs, printedPermissions);
    reportUnusedPermissions(context, printedPermissions);
    await expectPromotedWithQuickStartRole(context, opened, inputs);
    await expectPrintedRbacSufficesAtOnce(context, opened, inputs);
    claimNoneLost(context, await opened.traffic.end());
    await claimRestored(context, opened, ['HTTPRoute/checkout']);
  },
};
