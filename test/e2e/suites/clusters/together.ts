import { type CheckCase, type CheckContext, type Outcome, refused } from './case.ts';
import { argoCd, marked } from './gitops.ts';
import { ONE_OF_EACH } from './policies.ts';
import { behind, checkout } from './stable-shape.ts';
import { foreignObject } from './surroundings.ts';

/**
 * Combines several causes of rejection that a careful team's cluster has. One release and one plan then cover them all.
 */
const runMultipleRejectionsCase = (context: CheckContext): Promise<Outcome> => {
  const { namespace } = context;
  const stable = checkout(namespace, { spec: { strategy: { type: 'Recreate' } } });
  const policies = ONE_OF_EACH.map((buildPolicy) => buildPolicy(namespace));
  const names = policies.map(({ kind, metadata }) => `${kind}/${metadata.name}`);
  return refused(context, {
    managers: { 'Deployment/checkout': 'argocd-controller' },
    foreign: [
      foreignObject('v1', 'ResourceQuota', { name: 'team', namespace }, { spec: { hard: { pods: '5' } } }),
      ...policies,
    ],
    objects: [marked(stable, argoCd(namespace, 'apps/Deployment')), ...behind(namespace)],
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

export const cases: readonly CheckCase[] = [
  {
    check: '–',
    name: 'together',
    what: 'two policies of stable alone, a quota, an owner in git and the strategy Recreate, all at once',
    isShort: true,
    run: runMultipleRejectionsCase,
  },
];
