import { type ClusterCase, type ClusterCaseContext, type ClusterCaseOutcome, runRejectionCase } from './case.ts';
import { buildArgoCdMetadata, withOwnershipMetadata } from './gitops.ts';
import { UNCOPIED_POLICY_BUILDERS } from './policies.ts';
import { buildCheckoutServiceAndRoute, buildCheckoutWithOverrides } from './stable-shape.ts';
import { buildForeignObject } from './surroundings.ts';

/**
 * Combines several causes of rejection that a careful team's cluster has. One release and one plan then cover them all.
 */
const runMultipleRejectionsCase = (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace } = context;
  const stable = buildCheckoutWithOverrides(namespace, { spec: { strategy: { type: 'Recreate' } } });
  const policies = UNCOPIED_POLICY_BUILDERS.map((buildPolicy) => buildPolicy(namespace));
  const names = policies.map(({ kind, metadata }) => `${kind}/${metadata.name}`);
  return runRejectionCase(context, {
    managers: { 'Deployment/checkout': 'argocd-controller' },
    foreign: [
      buildForeignObject('v1', 'ResourceQuota', { name: 'team', namespace }, { spec: { hard: { pods: '5' } } }),
      ...policies,
    ],
    objects: [
      withOwnershipMetadata(stable, buildArgoCdMetadata(namespace, 'apps/Deployment')),
      ...buildCheckoutServiceAndRoute(namespace),
    ],
    reasonCode: 'unsafe-strategy',
    text: [
      'image is managed by the Argo CD Application shop-prod',
      'uses the Recreate strategy',
      '2 pods of 5 pods left',
      ...names,
    ],
    allow: ['drift', 'Recreate', 'ResourceQuota/team', ...names].join(', '),
  });
};

export const multipleRejectionCases: readonly ClusterCase[] = [
  {
    check: '–',
    name: 'together',
    description:
      'two policies that cover only stable, a quota, Argo CD ownership and the Recreate strategy, all at once',
    isShort: true,
    run: runMultipleRejectionsCase,
  },
];
