import type { Target } from '../../rollout/model/plan.ts';
import { DEPLOYMENT, type ObjectRef, objectRef, SERVICE } from './objects.ts';

/** Lists the preview's Service and Deployment. The list is empty if the preview has no pod of its own. */
export const previewObjects = ({ namespace, preview }: Pick<Target, 'namespace' | 'preview'>): readonly ObjectRef[] =>
  preview?.own == null
    ? []
    : [objectRef(SERVICE, namespace, preview.own.service), objectRef(DEPLOYMENT, namespace, preview.own.deployment)];
