import { auditOf, writesOf } from '../../harness/audit.ts';
import { claimStatus, runAction } from '../../harness/case.ts';
import { grant, optionalIn, rightsIn } from '../../harness/roles.ts';
import type { CheckCase, CheckContext, Outcome } from './case.ts';
import { inputsOf, openSetting } from './case.ts';
import { foreignObject } from './surroundings.ts';

/**
 * Runs `plan` with its printed Role minus the optional permissions, so that it cannot list a NetworkPolicy that selects
 * only stable.
 */
const runUnreadablePolicyCase = async (context: CheckContext): Promise<Outcome> => {
  const { claims, namespace, stack } = context;
  const policy = foreignObject(
    'networking.k8s.io/v1',
    'NetworkPolicy',
    { name: 'checkout', namespace },
    { spec: { podSelector: { matchLabels: { app: 'checkout' } }, policyTypes: ['Ingress'], ingress: [{}] } },
  );
  const shop = await openSetting(context, { foreign: [policy] });
  // The policy is allowed, because this first run only has to print the Role.
  const inputs = {
    ...inputsOf(shop, {}),
    metrics: '',
    prometheus: '',
    command: 'plan',
    allow: 'NetworkPolicy/checkout',
  };
  const plan = await runAction(context, inputs);
  claimStatus(context, plan, 'planned', 'planned', 0);
  const text = `${plan.summary}\n${plan.log}`;
  const optionalPermissions = optionalIn(text);
  const requiredPermissions = rightsIn(text).filter(
    ({ verb, resource, group }) => !optionalPermissions.includes(`${verb} ${resource}.${group}`),
  );
  const kubeconfig = await grant(context, namespace, 'narrow', requiredPermissions);
  const narrowRoleRun = await runAction(context, { ...inputs, allow: '', kubeconfig });
  claimStatus(context, narrowRoleRun, 'planned', 'planned', 0);
  const skippedChecksLine = /Skipped pre-flight checks[^\n]*/.exec(narrowRoleRun.log)?.[0] ?? '';
  claims.claim(
    'the kinds that it may not read are named as not checked',
    skippedChecksLine.includes('NetworkPolicy'),
    skippedChecksLine,
  );
  const writes = writesOf(auditOf(stack.auditLog, `system:serviceaccount:${namespace}:narrow`));
  claims.claim('nothing is written', writes.length === 0, `${writes.length} writes`);
  return { does: 'goes on, and names them as not checked', outcome: 'planned, with a warning', override: '' };
};

export const cases: readonly CheckCase[] = [
  {
    check: '–',
    name: 'unread',
    what: 'a NetworkPolicy, and credentials that may list no policies',
    run: runUnreadablePolicyCase,
  },
];
