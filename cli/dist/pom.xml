<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>dev.quorate</groupId>
        <artifactId>quorate</artifactId>
        <version>0.4.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>quorate-cli-dist</artifactId>
    <name>Quorate: cli/dist</name>
    <description>The single jar, the packages, the image, the chart and the Ansible role.</description>

    <dependencies>
        <!-- The plug-ins, which the ServiceLoader finds. -->
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-backup-s3</artifactId>
            <scope>runtime</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-backup-azure</artifactId>
            <scope>runtime</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-restore-nodes</artifactId>
            <scope>runtime</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-restore-statefulset</artifactId>
            <scope>runtime</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-cli-commands</artifactId>
            <scope>runtime</scope>
        </dependency>
    </dependencies>

    <properties>
        <maven.build.timestamp.format>yyyy-MM-dd'T'HH:mm:ssZ</maven.build.timestamp.format>
        <!-- Contains everything that bin/quorate needs at run time. -->
        <lib.directory>${project.build.directory}/lib</lib.directory>
    </properties>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-shade-plugin</artifactId>
                <executions>
                    <execution>
                        <!-- Builds a single jar. Searching 100 jars for services and optional classes adds 0.1 s to
                             every start. -->
                        <id>one-jar</id>
                        <phase>package</phase>
                        <goals>
                            <goal>shade</goal>
                        </goals>
                        <configuration>
                            <!-- src/test/run keeps the jar, and thus its startup cache, if only tests have changed. -->
                            <skip>${maven.main.skip}</skip>
                            <outputFile>${lib.directory}/quorate.jar</outputFile>
                            <createDependencyReducedPom>false</createDependencyReducedPom>
                            <filters>
                                <filter>
                                    <artifact>*:*</artifact>
                                    <excludes>
                                        <!-- Signatures of the original jars. Maven has already verified its
                                             downloads. -->
                                        <exclude>META-INF/*.SF</exclude>
                                        <exclude>META-INF/*.DSA</exclude>
                                        <exclude>META-INF/*.RSA</exclude>
                                        <exclude>META-INF/*.EC</exclude>
                                        <exclude>**/module-info.class</exclude>
                                        <!-- The JDK would construct Bouncy Castle's two providers in every
                                             process that uses TLS. No code finds them by name. -->
                                        <exclude>META-INF/services/java.security.Provider</exclude>
                                    </excludes>
                                </filter>
                            </filters>
                            <transformers>
                                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer">
                                    <projectName>Quorate</projectName>
                                    <!-- The default has the current year, so the jar would not be reproducible. -->
                                    <copyright>Quorate includes libraries with the following notices.</copyright>
                                </transformer>
                                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                                    <resource>META-INF/LICENSE.md</resource>
                                </transformer>
                                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                                    <mainClass>dev.quorate.cli.Main</mainClass>
                                    <manifestEntries>
                                        <Multi-Release>true</Multi-Release>
                                    </manifestEntries>
                                </transformer>
                            </transformers>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-antrun-plugin</artifactId>
                <executions>
                    <execution>
                        <!-- Installs zstd's native library beside the jar, in a directory named after "uname -m".
                             zstd-jni would unpack it into /tmp, which may be mounted noexec. The old files are
                             deleted and not overwritten, because a running daemon has them mapped. -->
                        <id>native-libraries</id>
                        <phase>package</phase>
                        <goals>
                            <goal>run</goal>
                        </goals>
                        <configuration>
                            <target>
                                <delete dir="${lib.directory}/native"/>
                                <unzip src="${lib.directory}/quorate.jar" dest="${lib.directory}/native">
                                    <patternset includes="linux/amd64/*.so,linux/aarch64/*.so"/>
                                    <firstmatchmapper>
                                        <globmapper from="linux/amd64/*" to="x86_64/*"/>
                                        <globmapper from="linux/*" to="*"/>
                                    </firstmatchmapper>
                                </unzip>
                            </target>
                        </configuration>
                    </execution>
                    <execution>
                        <!-- Records when this build started. bin/quorate rebuilds if a source file is newer. -->
                        <id>stamp</id>
                        <phase>package</phase>
                        <goals>
                            <goal>run</goal>
                        </goals>
                        <configuration>
                            <target>
                                <touch file="${lib.directory}/.stamp" datetime="${maven.build.timestamp}" pattern="${maven.build.timestamp.format}"/>
                            </target>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <profile>
            <!-- Builds a .deb, an .rpm, a .tar.gz and a container image in target, each with a Java runtime. -->
            <id>dist</id>
            <properties>
                <image.skip>false</image.skip>
                <etcd.skip>false</etcd.skip>
                <image.repository>localhost/quorate</image.repository>
                <!-- A further etcd release for the image. -->
                <image.etcd/>
                <release.maintainer/>
                <release.url/>
            </properties>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.cyclonedx</groupId>
                        <artifactId>cyclonedx-maven-plugin</artifactId>
                        <executions>
                            <execution>
                                <goals>
                                    <goal>makeBom</goal>
                                </goals>
                                <configuration>
                                    <projectType>application</projectType>
                                    <outputFormat>json</outputFormat>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.codehaus.mojo</groupId>
                        <artifactId>license-maven-plugin</artifactId>
                        <executions>
                            <execution>
                                <phase>prepare-package</phase>
                                <goals>
                                    <goal>add-third-party</goal>
                                </goals>
                                <configuration>
                                    <outputDirectory>${lib.directory}/licenses</outputDirectory>
                                    <excludedGroups>dev.quorate</excludedGroups>
                                    <excludedScopes>test</excludedScopes>
                                    <failOnMissing>true</failOnMissing>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-dependency-plugin</artifactId>
                        <executions>
                            <execution>
                                <!-- In the single jar, license files of the same name replace each other. -->
                                <id>license-texts</id>
                                <phase>prepare-package</phase>
                                <goals>
                                    <goal>unpack-dependencies</goal>
                                </goals>
                                <configuration>
                                    <outputDirectory>${lib.directory}/licenses</outputDirectory>
                                    <useSubDirectoryPerArtifact>true</useSubDirectoryPerArtifact>
                                    <includeScope>runtime</includeScope>
                                    <excludeGroupIds>dev.quorate</excludeGroupIds>
                                    <includes>**/*LICENSE*,**/*NOTICE*</includes>
                                    <excludes>**/*.class</excludes>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-antrun-plugin</artifactId>
                        <executions>
                            <execution>
                                <id>packages</id>
                                <phase>package</phase>
                                <goals>
                                    <goal>run</goal>
                                </goals>
                                <configuration>
                                    <target>
                                        <copy todir="${lib.directory}/licenses">
                                            <fileset dir="${project.basedir}/src/licenses"/>
                                        </copy>
                                        <copy file="${project.basedir}/../../LICENSE" tofile="${lib.directory}/licenses/Apache-2.0.txt"/>
                                        <exec executable="find" failonerror="true" dir="${lib.directory}/licenses">
                                            <arg line=". -empty -delete"/>
                                        </exec>
                                        <exec executable="${project.basedir}/src/build" failonerror="true">
                                            <env key="RELEASE_MAINTAINER" value="${release.maintainer}"/>
                                            <env key="RELEASE_URL" value="${release.url}"/>
                                            <env key="IMAGE_REPOSITORY" value="${image.repository}"/>
                                            <arg value="${lib.directory}/quorate.jar"/>
                                            <arg value="${project.version}"/>
                                            <arg value="${project.build.directory}"/>
                                        </exec>
                                        <exec executable="${project.basedir}/src/etcd-package" failonerror="true"
                                              unless:true="${etcd.skip}" xmlns:unless="ant:unless">
                                            <env key="RELEASE_MAINTAINER" value="${release.maintainer}"/>
                                            <env key="RELEASE_URL" value="${release.url}"/>
                                            <arg value="${lib.directory}/quorate.jar"/>
                                            <arg value="${project.version}"/>
                                            <arg value="${project.build.directory}"/>
                                        </exec>
                                        <exec executable="${project.basedir}/src/image" failonerror="true"
                                              unless:true="${image.skip}" xmlns:unless="ant:unless">
                                            <arg value="--jar=${lib.directory}/quorate.jar"/>
                                            <arg value="--name=${image.repository}:${project.version}"/>
                                            <arg value="--etcd=${image.etcd}"/>
                                            <arg value="${project.build.directory}/quorate-${project.version}-image.tar"/>
                                        </exec>
                                    </target>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
