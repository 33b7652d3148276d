import { type ActionInputs, type ActionRun, formatLogTail } from '../harness/action.ts';
import { readAuditEvents, selectWriteEvents } from '../harness/audit.ts';
import {
  type E2eCase,
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  openCase,
  runActionOnStack,
} from '../harness/case.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { pickSeededSample } from '../harness/random-sample.ts';
import {
  applyQuickStartAccount,
  createAccountWithPermissions,
  parseOptionalPermissions,
  parsePrintedPermissions,
  type RbacGrant,
} from '../harness/roles.ts';
import { buildShortReleaseInputs, createAccountKubeconfig, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

const NAMESPACE = 'rights';
/** The number of permissions that the short form removes, one at a time. The seed decides which ones. */
const SHORT_FORM_PERMISSION_COUNT = 8;
const formatServiceAccountUser = (account: string): string => `system:serviceaccount:${NAMESPACE}:${account}`;

const expectRejectedWithoutPermission = async (
  context: SuiteContext,
  inputs: ActionInputs,
  permissions: readonly RbacGrant[],
  missing: RbacGrant,
): Promise<void> => {
  const { verb, resource } = missing;
  const account = `without-${verb}-${resource.replaceAll('/', '-')}`;
  const kubeconfig = await createAccountWithPermissions(
    context,
    NAMESPACE,
    account,
    permissions.filter((permission) => permission !== missing),
  );
  const run: ActionRun = await runActionOnStack(context, { ...inputs, kubeconfig });
  const reason = run.outputs['reason'] ?? '';
  // Route discovery reports a denied `list` in different words.
  const isPermissionNamed =
    [`${resource}: ${verb}`, `${verb} ${resource}`].some((text) => reason.includes(text)) && reason.includes(NAMESPACE);
  const writes = selectWriteEvents(readAuditEvents(context.stack.auditLog, formatServiceAccountUser(account))).map(
    (write) => `${write.verb} ${write.uri}`,
  );
  const ended = `${run.outputs['status']}, ${run.outputs['reason-code']}`;
  const holds = ended === 'rejected, forbidden' && run.exitCode === 1 && isPermissionNamed && writes.length === 0;
  const measured = holds
    ? `${ended}: ${run.outputs['reason']}`
    : { ended, named: isPermissionNamed, writes, reason: run.outputs['reason'], log: formatLogTail(run) };
  context.claims.claim(
    `without \`${verb} ${resource}\`, the release is rejected before any write, and the reason names the permission`,
    holds,
    measured,
  );
};

const expectPromotedWithPlannedRole = async (
  context: SuiteContext,
  opened: E2eCase,
  inputs: ActionInputs,
  permissions: readonly RbacGrant[],
): Promise<void> => {
  const account = 'least';
  const run = await runActionOnStack(context, {
    ...inputs,
    kubeconfig: await createAccountWithPermissions(context, NAMESPACE, account, permissions),
  });
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  const forbiddenRequests = readAuditEvents(context.stack.auditLog, formatServiceAccountUser(account)).filter(
    ({ status }) => status === 403,
  );
  const texts = forbiddenRequests.map(({ verb, uri }) => `${verb} ${uri}`);
  context.claims.claim(
    'with the Role that `plan` printed, no API request is forbidden',
    texts.length === 0,
    texts.length === 0 ? 'nothing' : texts,
  );
  await expectStablePromoted(context, opened, 'checkout', inputs['image'] ?? '');
};

/** Releases with the permissions of a user who only followed the README's quick start. */
const expectPromotedWithQuickStartRole = async (
  context: SuiteContext,
  opened: E2eCase,
  inputs: ActionInputs,
): Promise<void> => {
  const kubeconfig = await applyQuickStartAccount(context, NAMESPACE);
  const image = buildImageRef('checkout', '3.0');
  const run = await runActionOnStack(context, { ...inputs, image, kubeconfig });
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  await expectStablePromoted(context, opened, 'checkout', image);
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
const expectPrintedRbacSufficesAtOnce = async (
  context: SuiteContext,
  opened: E2eCase,
  baseInputs: ActionInputs,
): Promise<void> => {
  const { stack, claims } = context;
  await stack.kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: HPA_AND_NETWORK_POLICY }),
  );
  const image = buildImageRef('checkout', '4.0');
  const kubeconfig = await createAccountKubeconfig(context, NAMESPACE, 'newcomer');
  const inputs = { ...baseInputs, image, kubeconfig, prometheus: 'service://monitoring/prometheus:9090' };
  const rejectedRun = await runActionOnStack(context, inputs);
  expectRunStatus(context, rejectedRun, 'rejected', 'forbidden', 1);
  const blocks = [...rejectedRun.summary.matchAll(/```yaml\n([\s\S]*?)```/g)].map(([, block = '']) => block);
  claims.claim(
    'the rejection prints one YAML block',
    blocks.length === 1,
    `${parsePrintedPermissions(rejectedRun.summary).length} permissions`,
  );
  await stack.kubectl(['apply', '-f', '-'], blocks.join(''));
  expectRunStatus(context, await runActionOnStack(context, inputs), 'promoted', 'completed', 0);
  await expectStablePromoted(context, opened, 'checkout', image);
  const created = selectWriteEvents(readAuditEvents(stack.auditLog, formatServiceAccountUser('newcomer'))).flatMap(
    ({ verb, resource }) => (verb === 'create' ? [resource] : []),
  );
  const isCopied = ['networkpolicies', 'horizontalpodautoscalers'].every((resource) => created.includes(resource));
  claims.claim(
    'after the printed RBAC is applied once, the canary gets its NetworkPolicy and HPA',
    isCopied,
    [...new Set(created)].join(', '),
  );
};

/** Prints the permissions that the Role grants but that this release did not use. */
const reportUnusedPermissions = (context: SuiteContext, permissions: readonly RbacGrant[]): void => {
  const used = new Set(
    readAuditEvents(context.stack.auditLog, formatServiceAccountUser('least')).map(
      ({ verb, resource, subresource }) => `${verb} ${subresource ? `${resource}/${subresource}` : resource}`,
    ),
  );
  const unused = permissions
    .map(({ verb, resource }) => `${verb} ${resource}`)
    .filter((permission) => !used.has(permission));
  context.claims.note('RBAC permissions that this release did not use', unused.join(', ') || 'none');
};

export const rightsSuite: E2eSuite = {
  name: 'rights',
  title: 'the Role that `plan` prints is enough, and pre-flight checks each required permission before any write',
  runsAlone: false,
  run: async (context) => {
    const route = buildAppHttpRoute(NAMESPACE, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
    const app = buildAppDeployment({ namespace: NAMESPACE, name: 'checkout', version: '1.0' });
    const opened = await openCase(context, {
      namespace: NAMESPACE,
      objects: [app, buildHttpService(NAMESPACE, 'checkout'), route],
      rps: 50,
    });
    const inputs = {
      ...buildShortReleaseInputs(opened.shop, buildImageRef('checkout', '2.0'), 'checkout'),
      weights: '50',
    };
    const plan = await runActionOnStack(context, { ...inputs, command: 'plan' });
    expectRunStatus(context, plan, 'planned', 'planned', 0);
    const planWrites = selectWriteEvents(readAuditEvents(context.stack.auditLog, opened.shop.user));
    context.claims.claim(
      'plan writes nothing',
      planWrites.length === 0,
      planWrites.map(({ verb, uri }) => `${verb} ${uri}`),
    );
    const printedPermissions = parsePrintedPermissions(`${plan.summary}\n${plan.log}`);
    context.claims.claim(
      'plan prints the Role',
      printedPermissions.length > 0,
      `${printedPermissions.length} permissions`,
    );

    const optional = parseOptionalPermissions(`${plan.summary}\n${plan.log}`);
    const requiredPermissions = printedPermissions.filter(
      ({ verb, resource, group }) => !optional.includes(`${verb} ${resource}.${group}`),
    );
    const permissionsToDrop = context.full
      ? requiredPermissions
      : pickSeededSample(requiredPermissions, SHORT_FORM_PERMISSION_COUNT, 'rights', context.seed);
    for (const missing of permissionsToDrop)
      await expectRejectedWithoutPermission(context, inputs, printedPermissions, missing);
    await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
    await expectPromotedWithPlannedRole(context, opened, inputs, printedPermissions);
    reportUnusedPermissions(context, printedPermissions);
    await expectPromotedWithQuickStartRole(context, opened, inputs);
    await expectPrintedRbacSufficesAtOnce(context, opened, inputs);
    expectNoLostRequests(context, await opened.traffic.end());
    await expectClusterRestored(context, opened, ['HTTPRoute/checkout']);
  },
};
