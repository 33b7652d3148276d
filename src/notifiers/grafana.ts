/**
 * https://grafana.com/docs/grafana/v13.4/developer-resources/api-reference/http-api/api-legacy/annotations/
 * Annotations are of the organisation, and dashboards find them by tags. None is changed later, so to create is right enough.
 */

import type { Receiver } from '../ports/receiver.ts';
import { type Facts, isFinal, type Notification, type ReleaseEvent, startOf } from '../rollout/model/notification.ts';
import { jsonFields } from '../util/shape.ts';
import { below } from './shared/address.ts';
import { htmlText } from './shared/html.ts';
import { DeliveryError } from './shared/outbox.ts';

/** The dashboards ask for these. */
export const tagsOf = ({ namespace, deployment }: Pick<Facts, 'namespace' | 'deployment'>): readonly string[] => [
  'canary-rollout',
  `namespace:${namespace}`,
  `deployment:${deployment}`,
];

const annotationOf = (notification: Notification, event: ReleaseEvent): object => {
  const { cluster, environment, runUrl } = notification.facts;
  const more = Object.entries({ cluster, environment, event: event.kind }).filter(([, value]) => value !== null);
  return {
    ...(isFinal(event)
      ? { time: Math.round(startOf(notification)), timeEnd: Math.round(event.at) }
      : { time: Math.round(event.at) }),
    tags: [...tagsOf(notification.facts), ...more.map((pair) => pair.join(':'))],
    text:
      htmlText(event.text) +
      (runUrl === null ? '' : ` · <a href="${htmlText(runUrl).replaceAll('"', '%22')}">Report</a>`),
  };
};

/** What people copy from the browser: the address of a dashboard, or with `?orgId=1`. */
const BEYOND_THE_ROOT = /(?<!\/)(?:\/(?:d\/[^?]*|dashboards|api(?:\/annotations)?))?\/?(?:\?.*)?$/;

export const grafana: Receiver = {
  name: 'grafana',
  title: 'Grafana',
  advice: 'Check `grafana-url`, and that `grafana-token` belongs to a service account that can create annotations',
  open: ({ values: { 'grafana-url': address, 'grafana-token': token } }) => {
    if (address === undefined || token === undefined) return null;
    const url = below(address.replace(BEYOND_THE_ROOT, ''), 'api/annotations');
    const headers = [['authorization', `Bearer ${token}`]] as const;
    return async (notification, outbox) => {
      for (const event of notification.moments)
        await outbox.once(event.key, async () => {
          const { id } = jsonFields(await outbox.post(url, annotationOf(notification, event), { headers }));
          if (id === undefined)
            throw new DeliveryError(
              'the response is not from Grafana. Check whether `grafana-url` is behind a login page',
              'refused',
            );
        });
    };
  },
};
