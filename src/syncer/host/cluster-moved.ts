import { errors, StatusError } from '../../machinery/status.ts'

/** A write was not sent to the host, because this replica has fenced the cluster for a handover. */
export class ClusterMovedError extends StatusError {
  constructor() {
    super(errors.badRequest('the virtual cluster has moved to another replica').status)
  }
}
