/// The steps and the marks on the data that all in-place restores of adopted clusters share.
@NullMarked
package dev.quorate.restore.adopted;

import org.jspecify.annotations.NullMarked;
