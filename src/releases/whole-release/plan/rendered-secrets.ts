import type { ReportFinding } from '../../../base/findings/finding.ts';
import { getObjectAnnotation } from '../../../base/kube/objects.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { HELM_RELEASE_NAME_ANNOTATION } from '../helm/ownership.ts';
import type { PlannedObject } from './compare.ts';

/** Warns of a changed value in a Secret that Helm owns. A regenerated password looks like an intended change. */
export const checkRenderedSecrets = (items: readonly PlannedObject[], report: ReportFinding): void => {
  for (const { ref, live, afterRelease } of items) {
    if (ref.kind !== 'Secret' || getObjectAnnotation(live, HELM_RELEASE_NAME_ANNOTATION) === undefined) continue;
    const [before, after] = [asRecord(live?.['data']), asRecord(afterRelease['data'])];
    const keys = Object.keys(before).filter((key) => key in after && after[key] !== before[key]);
    if (keys.length === 0) continue;
    report('helm-generated-value', {
      where: `Secret ${ref.name}`,
      message: `The files change ${keys.join(', ')} in Secret ${ref.name}, which Helm owns. In a plain \`helm template\`, \`lookup\` finds nothing, so a chart generates new passwords`,
      advice: 'If the change is not intended, render the chart with `--dry-run=server`',
    });
  }
};
