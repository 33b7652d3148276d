import { readAuditEvents, selectWriteEvents } from '../../harness/audit.ts';
import { expectRunStatus, runActionOnStack } from '../../harness/case.ts';
import {
  createAccountWithPermissions,
  parseOptionalPermissions,
  parsePrintedPermissions,
} from '../../harness/roles.ts';
import type { ClusterCase, ClusterCaseContext, ClusterCaseOutcome } from './case.ts';
import { buildClusterCaseInputs, createClusterSetup } from './case.ts';
import { buildForeignObject } from './surroundings.ts';

/**
 * Runs `plan` with its printed Role minus the optional permissions, so that it cannot list a NetworkPolicy that selects
 * only stable.
 */
const runUnreadablePolicyCase = async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { claims, namespace, stack } = context;
  const policy = buildForeignObject(
    'networking.k8s.io/v1',
    'NetworkPolicy',
    { name: 'checkout', namespace },
    { spec: { podSelector: { matchLabels: { app: 'checkout' } }, policyTypes: ['Ingress'], ingress: [{}] } },
  );
  const shop = await createClusterSetup(context, { foreign: [policy] });
  // The policy is allowed, because this first run only has to print the Role.
  const inputs = {
    ...buildClusterCaseInputs(shop, {}),
    metrics: '',
    prometheus: '',
    command: 'plan',
    allow: 'NetworkPolicy/checkout',
  };
  const plan = await runActionOnStack(context, inputs);
  expectRunStatus(context, plan, 'planned', 'planned', 0);
  const text = `${plan.summary}\n${plan.log}`;
  const optionalPermissions = parseOptionalPermissions(text);
  const requiredPermissions = parsePrintedPermissions(text).filter(
    ({ verb, resource, group }) => !optionalPermissions.includes(`${verb} ${resource}.${group}`),
  );
  const kubeconfig = await createAccountWithPermissions(context, namespace, 'narrow', requiredPermissions);
  const narrowRoleRun = await runActionOnStack(context, { ...inputs, allow: '', kubeconfig });
  expectRunStatus(context, narrowRoleRun, 'planned', 'planned', 0);
  const skippedChecksLine = /Skipped pre-flight checks[^\n]*/.exec(narrowRoleRun.log)?.[0] ?? '';
  claims.claim(
    'the log lists NetworkPolicy among the skipped pre-flight checks',
    skippedChecksLine.includes('NetworkPolicy'),
    skippedChecksLine,
  );
  const writes = selectWriteEvents(readAuditEvents(stack.auditLog, `system:serviceaccount:${namespace}:narrow`));
  claims.claim('the action makes no API writes', writes.length === 0, `${writes.length} writes`);
  return { behaviour: 'continues, and lists the skipped checks', outcome: 'planned, with a warning', override: '' };
};

export const unreadablePolicyCases: readonly ClusterCase[] = [
  {
    check: '–',
    name: 'unread',
    description: 'a NetworkPolicy, and no RBAC permission to list policies',
    run: runUnreadablePolicyCase,
  },
];
