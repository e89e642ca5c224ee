const SERVICE_VARIABLE = /_(?:SERVICE_(?:HOST|PORT(?:_\w+)?)|PORT_\d+_(?:TCP|UDP|SCTP)(?:_(?:PROTO|PORT|ADDR))?)$/;
const SERVICE_ADDRESS = /^(?:tcp|udp|sctp):\/\//;

/**
 * Returns whether Kubernetes has set a variable. It tells each pod about each Service of its namespace, so a Service
 * named `mandate` brings `MANDATE_SERVICE_HOST` and `MANDATE_PORT=tcp://10.0.0.11:8320`.
 */
export function isServiceVariable(name: string, value = ''): boolean {
  return SERVICE_VARIABLE.test(name) || (name.endsWith('_PORT') && SERVICE_ADDRESS.test(value));
}
