import type { KubeObject } from '../../kube/objects/objects.ts';
import { hostForService } from '../../kube/objects/service-host.ts';
import { type Fields, fieldsOf, textOf } from '../../util/shape.ts';

export const specOf = (object: KubeObject): Fields => fieldsOf(object['spec']);

/** `https://checkout.shop:443` in its parts (irbasemapping.py, normalize_service_name). */
export interface Address {
  readonly scheme: string;
  readonly host: string;
  readonly port: string;
}

/** null: it is no address. */
export const addressOf = (mapping: Fields): Address | null => {
  const [, scheme = '', host = '', port = ''] =
    /^([a-z][a-z0-9+.-]*:\/\/)?([a-z0-9.-]+)(:\d{1,5})?$/i.exec(textOf(mapping['service']) ?? '') ?? [];
  return host === '' ? null : { scheme, host, port };
};

/** The same address at another Service of the namespace. */
export const addressFor = ({ scheme, host, port }: Address, service: string): string =>
  `${scheme}${hostForService(host, service)}${port}`;
