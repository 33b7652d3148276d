// Reads `canary-replicas` and `min-canary-replicas`, which set the number of canary pods independently of the weight.

import type { Spec } from '../../base/model/spec.ts';
import { type ConfigReader, locateInput, readCountInput } from '../reader/fields.ts';
import { readNonDeploymentKind } from '../reader/object-names.ts';

export const readCanarySize = (reader: ConfigReader, splitBy: 'router' | 'replicas'): Pick<Spec, 'canarySize'> => {
  const fixedReplicas = readCountInput(reader, 'canary-replicas') ?? 0;
  const minReplicas = readCountInput(reader, 'min-canary-replicas') ?? 0;
  if (fixedReplicas === 0 && minReplicas === 0) return {};
  const name = fixedReplicas > 0 ? 'canary-replicas' : 'min-canary-replicas';
  const reportConflict = (message: string): void =>
    reader.report(locateInput(reader, name), message, 'conflicting-inputs');
  if (fixedReplicas > 0 && minReplicas > 0)
    reportConflict('`canary-replicas` and `min-canary-replicas` cannot be combined. Remove one');
  if (splitBy === 'replicas')
    reportConflict(
      `With \`route: replicas\`, the weight sets the number of canary pods. Remove \`${name}\`, or change \`weights\``,
    );
  const workloadKind = readNonDeploymentKind(reader);
  if (workloadKind?.adapterName !== undefined)
    reportConflict(`A ${workloadKind.title} scales its revisions itself. Remove \`${name}\``);
  return { canarySize: { replicas: Math.max(fixedReplicas, minReplicas), isFixed: fixedReplicas > 0 } };
};
