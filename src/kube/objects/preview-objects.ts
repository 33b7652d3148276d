import type { Target } from '../../rollout/model/plan.ts';
import { DEPLOYMENT, type ObjectRef, objectRef, SERVICE } from './objects.ts';

/** The Service and the Deployment that answer nobody but those who ask for the preview; none without one. */
export const previewObjects = ({ namespace, preview }: Pick<Target, 'namespace' | 'preview'>): readonly ObjectRef[] =>
  preview?.own == null
    ? []
    : [objectRef(SERVICE, namespace, preview.own.service), objectRef(DEPLOYMENT, namespace, preview.own.deployment)];
