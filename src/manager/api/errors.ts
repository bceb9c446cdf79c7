/** A problem that another attempt cannot mend: the virtual cluster's phase becomes Failed with this text. */
export class Unacceptable extends Error {}
