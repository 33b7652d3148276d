import type { Finding } from '../base/findings/finding.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../base/kube/managed.ts';
import { CONFIG_MAP, LEASE } from '../base/kube/objects.ts';
import { createObjectRef, formatObjectRef } from '../base/kube/refs.ts';
import { buildStateObjectName } from '../base/kube/state-name.ts';
import type { Target } from '../base/model/target.ts';
import type { PreflightInput } from './context.ts';
import { toApiErrorFinding } from './rules/cluster/api-errors.ts';

/** Dry-runs the state ConfigMap and the Lease, which a policy or a quota may refuse like any other object. */
export const checkStateObjectsAreAdmitted = async (
  { cluster, signal }: Pick<PreflightInput, 'cluster' | 'signal'>,
  { namespace, deployment }: Target,
): Promise<readonly Finding[]> => {
  const name = buildStateObjectName(deployment);
  const metadata = { name, namespace, labels: { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE } };
  const findings: Finding[] = [];
  for (const kind of [CONFIG_MAP, LEASE]) {
    const ref = createObjectRef(kind, namespace, name);
    const body = { apiVersion: ref.apiVersion, kind: ref.kind, metadata };
    const request = { verb: 'create', ref, contentType: 'application/json', body } as const;
    const result = await cluster.send(request, { dryRun: true, signal });
    // Taking the lock handles every other failure, such as a Lease that exists.
    if (result.kind !== 'forbidden' && result.kind !== 'invalid') continue;
    const finding = toApiErrorFinding(result, `create ${formatObjectRef(ref)} (dry run)`, cluster.server);
    if (finding.rule !== 'api-rejected') continue;
    const advice = `The action keeps its state in this object, with the labels of stable if a policy demands them. Exempt objects with the label \`${MANAGED_BY_LABEL}: ${MANAGED_BY_VALUE}\`, or make room for them in the quota.`;
    findings.push({ ...finding, advice });
  }
  return findings;
};
