/// The steps and the marks on the data that all in-place restores of adopted clusters share.
@NullMarked
package dev.quorate.restore.external;

import org.jspecify.annotations.NullMarked;
