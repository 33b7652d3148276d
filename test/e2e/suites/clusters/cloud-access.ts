import { type ClusterCase, runReleaseCase } from './case.ts';
import { buildForeignObject } from './surroundings.ts';

export const cloudAccessCases: readonly ClusterCase[] = [
  {
    check: 'cloud-access',
    name: 'security-groups',
    description: "a SecurityGroupPolicy that selects stable's pod label (stub CRD)",
    run: (context) => {
      const metadata = { name: 'database', namespace: context.namespace };
      const spec = { podSelector: { matchLabels: { app: 'checkout' } }, securityGroups: { groupIds: ['sg-0123'] } };
      return runReleaseCase(context, {
        foreign: [buildForeignObject('vpcresources.k8s.aws/v1beta1', 'SecurityGroupPolicy', metadata, { spec })],
        version: '2.0',
        expect: 'promoted',
        behaviour: 'warns that the canary would lack the security groups',
        text: 'cloud-access-mismatch',
      });
    },
  },
];
