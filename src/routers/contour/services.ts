import { type Fields, fieldsOf } from '../../util/shape.ts';

/**
 * An entry that can name another Service. Headers may hold the name of the Service that they are for
 * (internal/dag/httpproxy_processor.go at v1.33.8, CONTOUR_SERVICE_NAME): other pods are to get what stable's do, a host above
 * all.
 */
export const servedAs = (entry: Fields): Fields =>
  fieldsOf(JSON.parse(JSON.stringify(entry).replaceAll('%CONTOUR_SERVICE_NAME%', String(entry['name']))));
