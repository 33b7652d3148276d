// The golden file holds the message variants that differ only in their wording.
import { expect, test } from 'vitest';
import { RESOURCE_QUOTA } from '../../../../src/kube/objects/objects.ts';
import { gitopsCheck } from '../../../../src/rules/gitops/gitops.ts';
import { capacityCheck } from '../../../../src/rules/workload/capacity.ts';
import { strategyCheck } from '../../../../src/rules/workload/strategy.ts';
import { parseDeployment } from '../../../../src/workloads/deployment/read/shape.ts';
import { checkContainersLeftBehind } from '../../../../src/workloads/deployment/version/images.ts';
import { aPlan } from '../../rollout/plan.ts';
import { deployment, object, resolveIn, service } from '../../workloads/deployment/world.ts';
import { findAround } from '../around.ts';
import { ARGO_ROUTE, aDeployment, aRoute, KUSTOMIZATION, seeing, situation } from '../owned.ts';

test('workload findings are worded as in the golden file', async () => {
  const stable = deployment({ spec: { strategy: { type: 'Recreate' } } });
  const quota = object(RESOURCE_QUOTA, 'team', { spec: { hard: { pods: '1' }, scopes: ['BestEffort'] } });
  const configSync = aDeployment({ annotations: { 'configmanagement.gke.io/managed': 'enabled' } });
  const plan = { abilities: { ...aPlan().abilities, zeroWeightEntry: false } };
  const buildShapeWithInitImage = (image: string) =>
    parseDeployment(deployment({ podSpec: { initContainers: [{ name: 'migrate', image }] } }));
  const findings = [
    ...findAround(strategyCheck, { stable }),
    ...findAround(strategyCheck, { stable, plan: { promoteAt: 'last-step' } }),
    ...findAround(capacityCheck, { others: [quota] }),
    ...gitopsCheck.find(situation({ plan }), seeing(configSync, aRoute(ARGO_ROUTE))),
    ...gitopsCheck.find(situation({}), seeing(aRoute(KUSTOMIZATION))),
    ...resolveIn([deployment({ replicas: 0 }), service('checkout', { app: 'checkout' })]).findings,
    ...['app:latest', 'app:2'].flatMap((image) =>
      checkContainersLeftBehind(buildShapeWithInitImage('app:1'), buildShapeWithInitImage(image).containers),
    ),
  ];
  const text = findings.map(({ rule, message, advice }) => `${rule}: ${message}\n  ${advice?.split('\n')[0]}\n`);

  await expect(text.join('')).toMatchFileSnapshot('wording.golden.txt');
});
