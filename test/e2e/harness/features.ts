import { isOldestKubernetes } from '../stack/oldest.ts';
import type { SuiteAssertions } from './claims.ts';

/** The features that some cases need and the oldest supported Kubernetes lacks, with the version that turns them on. */
const FIRST_VERSION_BY_FEATURE = {
  fieldValidation: '1.25',
  persistentVolumeClaimRetentionPolicy: '1.27',
  ReadWriteOncePod: '1.27',
  ValidatingAdmissionPolicy: '1.30',
  'preStop.sleep': '1.30',
} as const;
export type KubernetesFeature = keyof typeof FIRST_VERSION_BY_FEATURE;

/** True with `--oldest`. The output then names the check that is left out. */
export const isLeftOutOnOldest = (claims: SuiteAssertions, check: string, feature: KubernetesFeature): boolean => {
  if (!isOldestKubernetes()) return false;
  claims.note(`not run: ${check}`, `${feature} needs Kubernetes ${FIRST_VERSION_BY_FEATURE[feature]}`);
  return true;
};
