/** The syntax and the default of `spec.storeLimit`, shared by the CRD, the flags and the installation. */
import { parseQuantity, quantityValue } from '../../machinery/quantity.ts'

export const DEFAULT_STORE_LIMIT = '256Mi'

/** A quantity of bytes. JavaScript and Go read this pattern alike. */
export const BYTES_PATTERN = '^[0-9]{1,15}(\\.[0-9]{1,6})?(k|Ki|M|Mi|G|Gi|T|Ti)?$'

/** Returns the bytes of a quantity such as `256Mi`, or undefined if the text does not match BYTES_PATTERN. */
export function parseBytes(text: string): number | undefined {
  const quantity = new RegExp(BYTES_PATTERN).test(text) ? parseQuantity(text) : undefined
  return quantity && Number(quantityValue(quantity))
}
