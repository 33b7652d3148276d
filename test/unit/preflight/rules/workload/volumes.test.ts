import { describe, expect, test } from 'vitest';
import type { ResourceKind } from '../../../../../src/base/kube/refs.ts';
import { volumesCheck } from '../../../../../src/preflight/rules/workload/volumes.ts';
import { buildHealthyDeployment, buildRuleMatcher, buildShopObject } from '../../../core/workloads/deployment/world.ts';
import { runClusterCheck, summarizeFindings } from '../run-cluster-check.ts';

const PVC_KIND: ResourceKind = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', plural: 'persistentvolumeclaims' };

const buildPvc = (name: string, accessModes: readonly string[], boundAccessModes: readonly string[] = []) =>
  buildShopObject(PVC_KIND, name, { spec: { accessModes }, status: { accessModes: boundAccessModes } });

const buildDeploymentMounting = (...names: readonly string[]) =>
  buildHealthyDeployment({
    podSpec: { volumes: names.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })) },
  });

const runVolumesCheck = (
  stable: ReturnType<typeof buildHealthyDeployment>,
  ...others: readonly ReturnType<typeof buildPvc>[]
) => summarizeFindings(runClusterCheck(volumesCheck, { stable, others }));

describe("stable's volumes", () => {
  test('rejects a ReadWriteOnce claim, and offers `allow` with its name', () => {
    expect(runVolumesCheck(buildDeploymentMounting('data'), buildPvc('data', ['ReadWriteOnce']))).toEqual([
      'error unsafe-strategy PersistentVolumeClaim/data',
    ]);
  });

  test('rejects a ReadWriteOncePod claim, and offers no `allow`', () => {
    const others = [buildPvc('data', ['ReadWriteOncePod'])];
    const findings = runClusterCheck(volumesCheck, { stable: buildDeploymentMounting('data'), others });

    expect(findings).toMatchObject([{ rule: 'pvc-read-write-once-pod', severity: 'error', code: 'unsafe-strategy' }]);
    expect(findings[0]).not.toHaveProperty('allow');
  });

  test('accepts ReadWriteMany and ReadOnlyMany claims, and claims that stable does not mount', () => {
    const shared = buildPvc('data', ['ReadWriteOnce', 'ReadWriteMany']);

    expect(runVolumesCheck(buildDeploymentMounting('data'), shared, buildPvc('other', ['ReadWriteOnce']))).toEqual([]);
    expect(runVolumesCheck(buildDeploymentMounting('data'), buildPvc('data', ['ReadOnlyMany']))).toEqual([]);
    expect(runVolumesCheck(buildHealthyDeployment(), buildPvc('data', ['ReadWriteOnce']))).toEqual([]);
  });

  test("uses a claim's bound access modes instead of the requested ones", () => {
    expect(
      runVolumesCheck(buildDeploymentMounting('data'), buildPvc('data', ['ReadWriteMany'], ['ReadWriteOnce'])),
    ).toHaveLength(1);
  });

  test('reports a missing claim once, even if it is mounted twice', () => {
    expect(runClusterCheck(volumesCheck, { stable: buildDeploymentMounting('gone', 'gone') })).toMatchObject([
      buildRuleMatcher('pvc-missing', 'PersistentVolumeClaim shop/gone'),
    ]);
  });

  test('accepts a generic ephemeral volume, because each pod gets its own', () => {
    const stable = buildHealthyDeployment({
      podSpec: { volumes: [{ name: 'scratch', ephemeral: { volumeClaimTemplate: {} } }] },
    });

    expect(runVolumesCheck(stable)).toEqual([]);
  });

  test('reports no volume findings if PersistentVolumeClaims cannot be listed', () => {
    expect(
      runClusterCheck(volumesCheck, { stable: buildDeploymentMounting('data'), unread: ['PersistentVolumeClaim'] }),
    ).toEqual([]);
  });
});
