import type { Target } from '../../rollout/model/plan.ts';
import { DEPLOYMENT, type ObjectRef, objectRef, SERVICE } from './objects.ts';

/** The preview's Service and Deployment; none without a preview pod. */
export const previewObjects = ({ namespace, preview }: Pick<Target, 'namespace' | 'preview'>): readonly ObjectRef[] =>
  preview?.own == null
    ? []
    : [objectRef(SERVICE, namespace, preview.own.service), objectRef(DEPLOYMENT, namespace, preview.own.deployment)];
