/**
 * Creates Grafana annotations for the whole organisation, which dashboards select by tag. Annotations are never
 * updated, so the token only needs permission to create them. See
 * https://grafana.com/docs/grafana/v13.4/developer-resources/api-reference/http-api/api-legacy/annotations/
 */

import type { Receiver } from '../ports/receiver.ts';
import { type Facts, isFinal, type Notification, type ReleaseEvent, startOf } from '../rollout/model/notification.ts';
import { jsonFields } from '../util/shape.ts';
import { below } from './shared/address.ts';
import { htmlText } from './shared/html.ts';
import { DeliveryError } from './shared/outbox.ts';

/** Grafana dashboards query the annotations by these tags. */
export const tagsOf = ({ namespace, deployment }: Pick<Facts, 'namespace' | 'deployment'>): readonly string[] => [
  'canary-rollout',
  `namespace:${namespace}`,
  `deployment:${deployment}`,
];

const buildGrafanaAnnotation = (notification: Notification, event: ReleaseEvent): object => {
  const { cluster, environment, runUrl } = notification.facts;
  const extraTags = Object.entries({ cluster, environment, event: event.kind }).filter(([, value]) => value !== null);
  return {
    ...(isFinal(event)
      ? { time: Math.round(startOf(notification)), timeEnd: Math.round(event.at) }
      : { time: Math.round(event.at) }),
    tags: [...tagsOf(notification.facts), ...extraTags.map((pair) => pair.join(':'))],
    text:
      htmlText(event.text) +
      (runUrl === null ? '' : ` · <a href="${htmlText(runUrl).replaceAll('"', '%22')}">Report</a>`),
  };
};

/**
 * Users often paste a URL from the browser, such as a dashboard's URL or one with `?orgId=1`. This matches the part
 * after Grafana's root URL.
 */
const GRAFANA_URL_SUFFIX_PATTERN = /(?<!\/)(?:\/(?:d\/[^?]*|dashboards|api(?:\/annotations)?))?\/?(?:\?.*)?$/;

export const grafana: Receiver = {
  name: 'grafana',
  title: 'Grafana',
  advice: 'Check `grafana-url`, and that `grafana-token` belongs to a service account that can create annotations',
  open: ({ values: { 'grafana-url': address, 'grafana-token': token } }) => {
    if (address === undefined || token === undefined) return null;
    const url = below(address.replace(GRAFANA_URL_SUFFIX_PATTERN, ''), 'api/annotations');
    const headers = [['authorization', `Bearer ${token}`]] as const;
    return async (notification, outbox) => {
      for (const event of notification.moments)
        await outbox.once(event.key, async () => {
          const { id } = jsonFields(await outbox.post(url, buildGrafanaAnnotation(notification, event), { headers }));
          if (id === undefined)
            throw new DeliveryError(
              'the response is not from Grafana. Check whether `grafana-url` is behind a login page',
              'refused',
            );
        });
    };
  },
};
